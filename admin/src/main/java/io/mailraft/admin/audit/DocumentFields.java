package io.mailraft.admin.audit;

import com.google.common.base.Splitter;
import com.google.common.collect.Sets;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.yaml.YamlEditor;
import io.mailraft.queue.replica.CommittedChanges.Version;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Comparison of two versions of the cluster document, key by key. The value of a key that is not
 * listed here is hidden, such as that of a script, a header field or a user name.
 */
final class DocumentFields {
  /** Keys whose values are no secrets, except for parts of URLs. */
  private static final Set<String> HARMLESS =
      words(
          """
          above acceptShortHashes acceptTerms accounts action address admin allowedNetworks
          automation blocklistPause burst bytes category certificateName certificateSha256 clientId
          commandTimeout complaints connectTimeout connections dailyLimit dataBlockTimeout
          dataEndTimeout dataStartTimeout default delayAfter directory dkim do domain dryRun email
          enabled events except expireAfter for format forwardToSender greetingTimeout groupsClaim
          haproxy hashAddresses headerFields highPriority host html idleTimeout implicitTls in ipv6
          issuer keep listComplaintsStopAllMail listeners match maxBytes maxCalls maxDomains
          maxEntriesForAllMail maxEntriesPerAccount maxEventAge maxEventsPerRequest maxKeys
          maxMessagesPerConnection maxQueuedBytes maxRecipientsPerTransaction maxRequestBytes
          maxWebhooks maxWebhooksTotal messages milter minimum name nameClaim names node
          notificationSender onError operate originAddresses overflow ownDomains passwords per
          perDay pool poolHash port postmaster provider publicAddress rate read recipientDomains
          recipients remove replace retry routingOrder rspamd scope scopes senderDomains senders
          skipAboveBytes socks5 start tags target text timeout times tls to tokenUrl trusted
          unknownRecipients unlimited untrustedAccounts url warmup weight when within zone zones
          """);

  /** Keys for the name of a stored secret. People also type the secret itself there. */
  private static final Set<String> SECRET_NAMES =
      words("secret clientCertificateSecret refreshTokenSecret");

  /** Counts as one value, because a plugin chooses its keys, and even they can be secrets. */
  private static final String PLUGIN_SETTINGS = "hooks.plugins.*.settings";

  /** Mappings whose keys the operator chooses, so that a key says nothing about its value. */
  private static final List<String> HIDDEN_BELOW =
      List.of(
          PLUGIN_SETTINGS,
          "hooks.checks.*.headers",
          "rewriting.headers.add",
          "rewriting.headers.set",
          "zones.*.routingHeaders");

  /** Stands for a missing key. */
  private static final Object ABSENT = new Object();

  /** Receiver of the keys that differ. */
  @FunctionalInterface
  interface Differences {
    void add(String path, FieldValue before, FieldValue after);
  }

  private final Predicate<String> isStoredSecret;
  private final Differences differences;

  /** Keys from the top of the document to the compared value, without the positions in lists. */
  private final List<String> keys = new ArrayList<>();

  DocumentFields(Predicate<String> isStoredSecret, Differences differences) {
    this.isStoredSecret = isStoredSecret;
    this.differences = differences;
  }

  private static Set<String> words(String text) {
    return Set.copyOf(Splitter.on(' ').omitEmptyStrings().splitToList(text.replace('\n', ' ')));
  }

  /** Reports the differences between two versions. */
  void compare(Version before, Version after) {
    try {
      Object old = values(before);
      Object next = values(after);
      compare("", old, next);
      if (old.equals(next) && !before.yaml().equals(after.yaml())) {
        differences.add("comments or layout", hiddenText(before), hiddenText(after));
      }
    } catch (ConfigException _) {
      // An invalid version can come from another release. The message can quote its text.
      differences.add("text that cannot be compared", hiddenText(before), hiddenText(after));
    }
    for (String zone : Sets.union(before.reroutes().keySet(), after.reroutes().keySet())) {
      differences.add("reroute of zone " + zone, reroute(before, zone), reroute(after, zone));
    }
  }

  private static Object values(Version version) throws ConfigException {
    return YamlEditor.of(version.yaml(), "cluster document").get(List.of()).orElse(Map.of());
  }

  private static FieldValue hiddenText(Version version) {
    return FieldValue.hidden(version.yaml());
  }

  private static FieldValue reroute(Version version, String zone) {
    String target = version.reroutes().get(zone);
    return target == null ? FieldValue.NONE : FieldValue.shown(target);
  }

  private void compare(String path, Object before, Object after) {
    if (before.equals(after)) {
      return;
    }
    if (isAtOrBelow(PLUGIN_SETTINGS) || !(hasParts(before) || hasParts(after))) {
      differences.add(path, value(before), value(after));
    } else if (fits(before, Map.class) && fits(after, Map.class)) {
      compareKeys(path, mapping(before), mapping(after));
    } else if (fits(before, List.class) && fits(after, List.class)) {
      compareItems(path, list(before), list(after));
    } else {
      compare(path, before, ABSENT);
      compare(path, ABSENT, after);
    }
  }

  /** Returns whether a value has keys. A list of plain values counts as one value. */
  private static boolean hasParts(Object value) {
    return !mapping(value).isEmpty()
        || list(value).stream().anyMatch(item -> item instanceof Map || item instanceof List);
  }

  private static boolean fits(Object value, Class<?> type) {
    return value.equals(ABSENT) || type.isInstance(value);
  }

  private static Map<?, ?> mapping(Object value) {
    return value instanceof Map<?, ?> entries ? entries : Map.of();
  }

  private static List<?> list(Object value) {
    return value instanceof List<?> items ? items : List.of();
  }

  private void compareKeys(String path, Map<?, ?> before, Map<?, ?> after) {
    for (Object key : Sets.union(before.keySet(), after.keySet())) {
      Object old = before.get(key);
      Object next = after.get(key);
      keys.add(key.toString());
      compare(
          path.isEmpty() ? key.toString() : path + "." + key,
          old == null ? ABSENT : old,
          next == null ? ABSENT : next);
      keys.removeLast();
    }
  }

  /** Skips the equal items at the end, so that an inserted item does not change those after it. */
  private void compareItems(String path, List<?> before, List<?> after) {
    int oldEnd = before.size();
    int nextEnd = after.size();
    while (oldEnd > 0 && nextEnd > 0 && before.get(oldEnd - 1).equals(after.get(nextEnd - 1))) {
      oldEnd--;
      nextEnd--;
    }
    for (int i = 0; i < Math.max(oldEnd, nextEnd); i++) {
      compare(
          path + "[" + i + "]",
          i < oldEnd ? before.get(i) : ABSENT,
          i < nextEnd ? after.get(i) : ABSENT);
    }
  }

  private FieldValue value(Object value) {
    if (value.equals(ABSENT)) {
      return FieldValue.NONE;
    }
    if (value.equals(Map.of()) || value.equals(List.of())) {
      return FieldValue.shown(value.toString());
    }
    List<String> texts =
        value instanceof List<?> items
            ? items.stream().map(String::valueOf).toList()
            : List.of(value.toString());
    return isHarmless(texts) ? FieldValue.shown(texts) : FieldValue.hidden(value);
  }

  private boolean isHarmless(List<String> texts) {
    if (HIDDEN_BELOW.stream().anyMatch(this::isAtOrBelow)) {
      return false;
    }
    String key = keys.isEmpty() ? "" : keys.getLast();
    if (SECRET_NAMES.contains(key) || isAtOrBelow("*.*.*.secretHeaders")) {
      return texts.stream().allMatch(isStoredSecret);
    }
    return HARMLESS.contains(key) || isAtOrBelow("hooks.checks.*.actions");
  }

  /** Returns whether the compared value is at or below a path, in which * stands for any name. */
  private boolean isAtOrBelow(String path) {
    int depth = 0;
    for (String key : Splitter.on('.').split(path)) {
      if (depth == keys.size() || !(key.equals("*") || key.equals(keys.get(depth)))) {
        return false;
      }
      depth++;
    }
    return true;
  }
}
