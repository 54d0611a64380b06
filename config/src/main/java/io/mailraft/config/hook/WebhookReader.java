package io.mailraft.config.hook;

import com.google.re2j.Pattern;
import io.mailraft.config.hook.WebhookConfig.Format;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.problem.UnknownName;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.HttpUrls;
import io.mailraft.config.value.SecretNames;
import io.mailraft.config.yaml.YamlSection;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.runtime.text.TextForm;
import java.net.URI;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Reader of the section {@code webhooks}. */
public final class WebhookReader {
  public static final int EVENTS_PER_REQUEST = 100;

  /** Some web frameworks reject requests of more than 100 kB unless they are configured. */
  public static final long REQUEST_BYTES = 64 << 10;

  public static final Duration TIMEOUT = Duration.ofSeconds(20);

  /**
   * Maximum number of different header fields of all endpoints, because they are stored with each
   * message.
   */
  public static final int HEADER_FIELDS_MAX = 10;

  /** Each endpoint has its own series of metrics. */
  private static final int ENDPOINTS_MAX = 1_000;

  private static final TextForm FIELD_NAME = TextForm.of("a-z0-9_-", 1, 60);

  private static final int FILTER_MAX = 1_000;
  private static final int SECRETS_MAX = 4;
  static final int NETWORKS_MAX = 100;
  private static final int CHARS_MAX = 256;

  /** Prefix of secrets in Standard Webhooks. */
  private static final String SECRET_PREFIX = "whsec_";

  private static final Pattern NAME = Pattern.compile("[a-z0-9_-]{1,63}");
  private static final Set<String> OWN_HEADERS =
      Set.of("webhook-id", "webhook-timestamp", "webhook-signature");

  /** Formats whose applications check no signature. */
  private static final Set<Format> UNSIGNED_FORMATS =
      Set.of(Format.ZONEMTA, Format.LISTMONK, Format.SES);

  private static final URI NO_URL = URI.create("http://invalid/");

  private WebhookReader() {}

  /**
   * Reads the section {@code webhooks}.
   *
   * @param zones names of the zones of the document
   */
  public static Webhooks read(YamlSection section, Set<String> zones) {
    long bytesMax = section.size("maxBytes", Webhooks.BYTES_MAX, 1 << 20, 1L << 40);
    YamlSection endpoints = section.section("endpoints");
    List<String> names = endpoints.keys();
    if (names.size() > ENDPOINTS_MAX) {
      endpoints.refuse(names.get(ENDPOINTS_MAX), "more than " + ENDPOINTS_MAX + " endpoints");
    }
    Map<String, WebhookConfig> read = new LinkedHashMap<>();
    Set<String> fields = new HashSet<>();
    for (String name : names) {
      if (!NAME.matcher(name).matches()) {
        endpoints.refuse(name, "the name has 1 to 63 characters (a-z, 0-9, -, _)");
      }
      WebhookConfig endpoint = endpoint(name, endpoints.section(name), zones);
      read.put(name, endpoint);
      if (fields.addAll(endpoint.headerFields()) && fields.size() > HEADER_FIELDS_MAX) {
        endpoints.refuse(
            name,
            "the endpoints together ask for more than "
                + HEADER_FIELDS_MAX
                + " different header fields");
      }
    }
    section.end();
    return new Webhooks(bytesMax, read, fields);
  }

  private static WebhookConfig endpoint(String name, YamlSection section, Set<String> zones) {
    Format format = section.word("format", Format.STANDARD, Format.class);
    WebhookConfig endpoint =
        new WebhookConfig(
            name,
            section
                .value("url", text -> HttpUrls.parse(text, "https://example.com/mail-events"))
                .orElse(NO_URL),
            section.selection("secret", SECRETS_MAX, WebhookReader::secret),
            format,
            new EventFilter(
                types(section),
                section.selection("zones", FILTER_MAX, text -> zone(text, zones)),
                section.selection("accounts", FILTER_MAX, WebhookReader::account),
                section.selection("tags", FILTER_MAX, WebhookReader::tag)),
            section.integer("maxEventsPerRequest", EVENTS_PER_REQUEST, 1, 1_000),
            section.size("maxRequestBytes", REQUEST_BYTES, 1 << 10, 8 << 20),
            section.duration(
                "timeout", TIMEOUT, Duration.ofSeconds(1), HookLimits.HTTP_TIMEOUT_MAX),
            section.list("allowedNetworks", List.of(), NETWORKS_MAX, Cidr::parse),
            SecretHeaders.read(section, OWN_HEADERS),
            format.headerFields(
                section.list(
                    "headerFields", List.of(), HEADER_FIELDS_MAX, WebhookReader::headerField)),
            Optional.empty());
    if (section.isMappingOrAbsent()) {
      checkKeys(section, format);
    }
    if (format == Format.MAILGUN && endpoint.secrets().size() > 1) {
      section.refuse("secret", "format: mailgun has only one signature; give one secret");
    }
    section.end();
    return endpoint;
  }

  private static List<String> types(YamlSection section) {
    List<String> types = section.selection("events", FILTER_MAX, EventTypes::parse);
    section.addWords("events", EventTypes.ALL, types);
    return types;
  }

  private static void checkKeys(YamlSection section, Format format) {
    if (!section.has("url")) {
      section.refuse("url", "missing; give the URL that receives the events");
    }
    if (!section.has("secret") && !UNSIGNED_FORMATS.contains(format)) {
      section.refuse(
          "secret",
          "missing; give the name of a stored secret, with which the application checks that a"
              + " request is genuine: mailraft secret set NAME");
    }
    for (String key : List.of("events", "maxEventsPerRequest", "maxRequestBytes")) {
      if (section.has(key) && format == Format.ZONEMTA) {
        section.refuse(
            key, "cannot be used with format: zonemta, which has one request for each failure");
      } else if (section.has(key) && format != Format.STANDARD && !key.equals("events")) {
        section.refuse(
            key,
            "cannot be used with format: "
                + AsciiCase.lower(format.name())
                + ", which has one request for each event");
      }
    }
    if (section.has("headerFields") && format != Format.STANDARD) {
      section.refuse("headerFields", "can only be used with format: standard");
    }
  }

  private static String secret(String text) {
    if (text.startsWith(SECRET_PREFIX)) {
      throw new IllegalArgumentException(
          "expected the name of a stored secret, found a secret; store it with: mailraft secret set"
              + " NAME");
    }
    return SecretNames.check(text);
  }

  public static String zone(String text, Set<String> zones) {
    if (!zones.contains(text)) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text)
              + " is not a zone of this document"
              + UnknownName.hint(text, zones).orElse(""));
    }
    return text;
  }

  static String account(String text) {
    String account = text.strip();
    if (account.isEmpty() || account.length() > CHARS_MAX) {
      throw new IllegalArgumentException("an account has 1 to " + CHARS_MAX + " characters");
    }
    return account;
  }

  /**
   * Returns the name of a header field in lower case.
   *
   * @throws IllegalArgumentException if the name is invalid
   */
  public static String headerField(String text) {
    String name = AsciiCase.lower(text);
    if (!FIELD_NAME.matches(name)) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text) + " is not the name of a header field, like X-Order-Id");
    }
    return name;
  }

  /**
   * Returns a tag of a filter.
   *
   * @throws IllegalArgumentException if the tag is empty or too long
   */
  public static String tag(String text) {
    if (text.isEmpty() || text.length() > CHARS_MAX) {
      throw new IllegalArgumentException("a tag has 1 to " + CHARS_MAX + " characters");
    }
    return text;
  }
}
