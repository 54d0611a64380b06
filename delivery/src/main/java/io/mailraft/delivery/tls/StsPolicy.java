package io.mailraft.delivery.tls;

import com.google.common.base.Splitter;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.runtime.text.TextForm;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * MTA-STS policy of a recipient domain (RFC 8461 3.2).
 *
 * @param maxAge time for which the policy applies after it was fetched
 * @param mxPatterns names of the MX hosts, in lower case without a trailing dot; {@code
 *     *.example.com} stands for one label
 */
public record StsPolicy(Mode mode, Duration maxAge, List<String> mxPatterns) {
  private static final String VERSION = "STSv1";
  private static final TextForm ID = TextForm.of("A-Za-z0-9", 1, 32);
  private static final TextForm LABEL = TextForm.of("a-z0-9_-", 1, 63);
  private static final TextForm SECONDS = TextForm.digits(10);
  private static final long MAX_AGE_SECONDS_MAX = 31_557_600;

  /** Thousands of domains can keep their policies in the heap while their other lookups wait. */
  private static final int PATTERNS_MAX = 100;

  private static final int PATTERN_CHARS_MAX = 4 << 10;

  /** What happens if a host does not satisfy the policy. */
  public enum Mode {
    /** Mail is not sent to the host. */
    ENFORCE,
    /** Mail is delivered as without a policy. */
    TESTING,
    /** The domain has no policy any more. */
    NONE
  }

  public StsPolicy {
    mxPatterns = List.copyOf(mxPatterns);
  }

  /**
   * Reads a policy file. Lines can end in CRLF or LF. Unknown keys are ignored; of repeated keys
   * other than {@code mx}, the first one counts.
   *
   * @throws IllegalArgumentException if the policy is invalid
   */
  public static StsPolicy parse(String text) {
    Map<String, String> values = new HashMap<>();
    List<String> hosts = new ArrayList<>();
    for (String line : Splitter.on('\n').trimResults().split(text)) {
      int colon = line.indexOf(':');
      if (colon > 0) {
        String key = line.substring(0, colon).strip();
        String value = line.substring(colon + 1).strip();
        if (key.equals("mx")) {
          hosts.add(pattern(value));
        } else {
          values.putIfAbsent(key, value);
        }
      }
    }
    if (!values.getOrDefault("version", "").equals(VERSION)) {
      throw new IllegalArgumentException("version is not " + VERSION);
    }
    Mode mode =
        switch (values.getOrDefault("mode", "")) {
          case "enforce" -> Mode.ENFORCE;
          case "testing" -> Mode.TESTING;
          case "none" -> Mode.NONE;
          default -> throw new IllegalArgumentException("mode is not enforce, testing or none");
        };
    String seconds = values.getOrDefault("max_age", "");
    if (!SECONDS.matches(seconds)) {
      throw new IllegalArgumentException("max_age is not a number of seconds");
    }
    if (hosts.isEmpty() && mode != Mode.NONE) {
      throw new IllegalArgumentException("no mx");
    }
    if (hosts.size() > PATTERNS_MAX
        || hosts.stream().mapToInt(String::length).sum() > PATTERN_CHARS_MAX) {
      throw new IllegalArgumentException(
          "mx has more than " + PATTERNS_MAX + " names or " + PATTERN_CHARS_MAX + " characters");
    }
    return new StsPolicy(
        mode, Duration.ofSeconds(Math.min(MAX_AGE_SECONDS_MAX, Long.parseLong(seconds))), hosts);
  }

  private static String pattern(String text) {
    String pattern = name(text);
    if (!Splitter.on('.')
        .splitToStream(pattern.startsWith("*.") ? pattern.substring(2) : pattern)
        .allMatch(LABEL::matches)) {
      throw new IllegalArgumentException("mx is not a host name, or *. and a domain");
    }
    return pattern;
  }

  private static String name(String text) {
    String name = AsciiCase.lower(text);
    return name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
  }

  /** Returns whether the policy allows an MX host. */
  public boolean allows(String host) {
    String name = name(host);
    String parent = name.substring(name.indexOf('.') + 1);
    return mxPatterns.stream()
        .anyMatch(pattern ->
            pattern.startsWith("*.")
                ? name.indexOf('.') > 0 && pattern.substring(2).equals(parent)
                : pattern.equals(name));
  }

  /**
   * Returns the id in a TXT record of {@code _mta-sts.DOMAIN} (RFC 8461 3.1); empty if it is not
   * such a record.
   */
  static Optional<String> id(String txtRecord) {
    List<String> fields = Splitter.on(';').splitToList(txtRecord);
    if (!fields.getFirst().strip().equals("v=" + VERSION)) {
      return Optional.empty();
    }
    return fields.stream()
        .map(String::strip)
        .filter(field -> field.startsWith("id="))
        .map(field -> field.substring("id=".length()))
        .filter(id -> ID.matches(id))
        .findFirst();
  }
}
