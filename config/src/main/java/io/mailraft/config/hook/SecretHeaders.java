package io.mailraft.config.hook;

import io.mailraft.config.value.SecretNames;
import io.mailraft.config.yaml.YamlSection;
import io.mailraft.runtime.text.AsciiCase;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Header fields with which a node authenticates to an application: the key {@code secretHeaders} of
 * hooks, webhooks and content checks.
 *
 * @param secrets by the name of each field, the name of the stored secret with its value
 */
public record SecretHeaders(Map<String, String> secrets) {
  /** No header fields. */
  public static final SecretHeaders NONE = new SecretHeaders(Map.of());

  public static final String KEY = "secretHeaders";

  /** Field in which an authentication hook gets the credentials of the client. */
  public static final Set<String> OF_LOGINS = Set.of("authorization");

  private static final int FIELDS_MAX = 4;
  private static final int NAME_CHARS_MAX = 60;

  /** Fields that all HTTP clients of a node set. */
  private static final Set<String> OWN =
      Set.of(
          "connection",
          "content-length",
          "content-type",
          "expect",
          "host",
          "transfer-encoding",
          "upgrade");

  public SecretHeaders {
    secrets = Collections.unmodifiableMap(new LinkedHashMap<>(secrets));
  }

  /**
   * Reads the key of an endpoint.
   *
   * @param own further fields, in lower case, that the requests to this endpoint have already
   */
  public static SecretHeaders read(YamlSection endpoint, Set<String> own) {
    YamlSection section = endpoint.section(KEY);
    List<String> names = section.keys();
    if (names.size() > FIELDS_MAX) {
      section.refuse(names.get(FIELDS_MAX), "more than " + FIELDS_MAX + " fields");
    }
    Map<String, String> secrets = new LinkedHashMap<>();
    Set<String> seen = new HashSet<>();
    for (String name : names) {
      String lower = AsciiCase.lower(name);
      if (!isName(lower)) {
        section.refuse(name, "is no name of a header field");
      } else if (OWN.contains(lower) || own.contains(lower) || !seen.add(lower)) {
        section.refuse(name, "the requests have this field already; use another, like X-Api-Key");
      }
      section.value(name, SecretNames::check).ifPresent(secret -> secrets.put(name, secret));
    }
    return new SecretHeaders(secrets);
  }

  private static boolean isName(String lower) {
    return !lower.isEmpty()
        && lower.length() <= NAME_CHARS_MAX
        && lower
            .chars()
            .allMatch(c -> (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-');
  }

  /** Adds the name of each secret, by the path of its key. */
  public void addNames(String endpoint, Map<String, String> names) {
    secrets.forEach((field, secret) -> names.put(endpoint + "." + KEY + "." + field, secret));
  }
}
