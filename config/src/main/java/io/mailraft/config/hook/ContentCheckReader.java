package io.mailraft.config.hook;

import io.mailraft.config.hook.CheckResult.Kind;
import io.mailraft.config.hook.HookLimits.OnError;
import io.mailraft.config.value.HttpUrls;
import io.mailraft.config.yaml.YamlSection;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.runtime.text.TextForm;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Reader of the section {@code hooks.checks}. */
final class ContentCheckReader {
  /** rspamd closes the connection for larger messages unless it is configured. */
  static final long BYTES_MAX = 50L << 20;

  static final Duration TIMEOUT = Duration.ofSeconds(30);
  static final int CALLS_MAX = 20;

  private static final int CHECKS_MAX = 20;
  private static final int FILTER_MAX = 1_000;
  private static final int CHARS_MAX = 256;
  private static final int ENTRIES_MAX = 50;

  private static final TextForm NAME = TextForm.of("a-z0-9-", 1, 40);
  private static final TextForm ACTION = TextForm.of("a-z0-9 ", 1, 60);
  private static final TextForm HEADER_NAME = TextForm.of("A-Za-z0-9-", 1, 60);
  private static final TextForm HEADER_VALUE = TextForm.of(" -~", 1, 4000);

  /** Header fields of a request that Mailraft sets. */
  private static final Set<String> OWN_HEADERS =
      Set.of(
          "connection",
          "content-length",
          "expect",
          "host",
          "upgrade",
          "transfer-encoding",
          "from",
          "rcpt",
          "ip",
          "helo",
          "hostname",
          "user",
          "queue-id",
          "flags");

  /** Actions of the milter protocol that end the check of a message. */
  private static final List<String> MILTER_ACTIONS =
      List.of("accept", "reject", "tempfail", "discard", "quarantine");

  private static final URI NO_URL = URI.create("http://invalid/");
  private static final MilterAddress NO_ADDRESS = new MilterAddress(Optional.empty(), "/");

  private ContentCheckReader() {}

  /**
   * @param zones names of the zones of the document
   */
  static List<ContentCheck> read(YamlSection section, Set<String> zones) {
    List<String> names = section.keys();
    if (names.size() > CHECKS_MAX) {
      section.refuse(names.get(CHECKS_MAX), "more than " + CHECKS_MAX + " checks");
    }
    List<ContentCheck> checks = new ArrayList<>();
    for (String name : names) {
      if (!NAME.matches(name)) {
        section.refuse(name, "the name has 1 to 40 characters (a-z, 0-9, -)");
      }
      checks.add(check(name, section.section(name), zones));
    }
    return List.copyOf(checks);
  }

  private static ContentCheck check(String name, YamlSection section, Set<String> zones) {
    if (section.isMappingOrAbsent() && section.has("rspamd") == section.has("milter")) {
      section.refuse(
          section.has("rspamd") ? "milter" : "rspamd",
          "a check needs either rspamd: http://127.0.0.1:11333 or milter: 127.0.0.1:8891");
    }
    boolean rspamd = section.has("rspamd");
    URI url =
        section
            .value("rspamd", text -> HttpUrls.parse(text, "http://127.0.0.1:11333"))
            .orElse(NO_URL);
    MilterAddress address = section.value("milter", MilterAddress::parse).orElse(NO_ADDRESS);
    SecretHeaders secretHeaders = SecretHeaders.read(section, OWN_HEADERS);
    Map<String, String> headers = headers(section.section("headers"));
    for (String key : List.of(SecretHeaders.KEY, "headers")) {
      if (section.has(key) && !rspamd) {
        section.refuse(key, "can only be used with rspamd");
      }
    }
    HookLimits limits =
        new HookLimits(
            section.duration(
                "timeout",
                TIMEOUT,
                Duration.ofSeconds(1),
                rspamd ? HookLimits.HTTP_TIMEOUT_MAX : HookLimits.TIMEOUT_MAX),
            section.integer("maxCalls", CALLS_MAX, 1, 1_000),
            section.word("onError", OnError.DEFER, OnError.class));
    ContentCheck check =
        new ContentCheck(
            name,
            rspamd
                ? new ContentCheck.Rspamd(url, secretHeaders, headers)
                : new ContentCheck.Milter(address),
            actions(section.section("actions"), rspamd, zones),
            section.selection("listeners", FILTER_MAX, ContentCheckReader::listener),
            section.selection("zones", FILTER_MAX, text -> WebhookReader.zone(text, zones)),
            section.selection("accounts", FILTER_MAX, WebhookReader::account),
            section.size("skipAboveBytes", BYTES_MAX, 1 << 10, 1L << 40),
            section.has("skipAboveBytes"),
            section.flag("dryRun", false),
            limits);
    section.end();
    return check;
  }

  private static String listener(String text) {
    if (text.isEmpty() || text.length() > CHARS_MAX) {
      throw new IllegalArgumentException("a listener has 1 to " + CHARS_MAX + " characters");
    }
    return text;
  }

  private static Map<String, String> headers(YamlSection section) {
    Map<String, String> headers = new LinkedHashMap<>();
    List<String> names = section.keys();
    if (names.size() > ENTRIES_MAX) {
      section.refuse(names.get(ENTRIES_MAX), "more than " + ENTRIES_MAX + " fields");
    }
    for (String name : names) {
      if (!HEADER_NAME.matches(name)) {
        section.refuse(name, "is no name of a header field");
      } else if (OWN_HEADERS.contains(name.toLowerCase(Locale.ROOT))) {
        section.refuse(name, "is set by Mailraft; remove it");
      } else if (AsciiCase.equal(name, "password")) {
        section.refuse(name, "must be a stored secret; move the field to " + SecretHeaders.KEY);
      }
      section
          .value(name, ContentCheckReader::headerValue)
          .ifPresent(value -> headers.put(name, value));
    }
    return headers;
  }

  private static String headerValue(String text) {
    if (!HEADER_VALUE.matches(text)) {
      throw new IllegalArgumentException("expected 1 to 4000 printable ASCII characters");
    }
    return text;
  }

  private static Map<String, CheckResult> actions(
      YamlSection section, boolean rspamd, Set<String> zones) {
    Map<String, CheckResult> actions = new LinkedHashMap<>();
    List<String> names = section.keys();
    if (names.size() > ENTRIES_MAX) {
      section.refuse(names.get(ENTRIES_MAX), "more than " + ENTRIES_MAX + " actions");
    }
    for (String name : names) {
      String action = CheckResult.action(name);
      if (!ACTION.matches(action)) {
        section.refuse(name, "is no name of an action");
      } else if (!rspamd && !MILTER_ACTIONS.contains(action)) {
        section.refuse(
            name, "is no action of milters; expected " + String.join(", ", MILTER_ACTIONS));
      }
      section
          .value(name, text -> result(text, zones))
          .ifPresent(result -> actions.put(action, result));
    }
    return actions;
  }

  private static CheckResult result(String text, Set<String> zones) {
    CheckResult result = CheckResult.parse(text);
    if (result.kind() == Kind.ZONE) {
      WebhookReader.zone(result.zone(), zones);
    }
    return result;
  }
}
