package io.mailraft.config.document;

import io.mailraft.config.address.MailAddress;
import io.mailraft.config.feedback.DeliveryLogSettings;
import io.mailraft.config.feedback.NotificationSettings;
import io.mailraft.config.feedback.ReportSettings;
import io.mailraft.config.feedback.SenderRule;
import io.mailraft.config.feedback.SuppressionSettings;
import io.mailraft.config.feedback.UnsubscribeSettings;
import io.mailraft.config.hook.HookReader;
import io.mailraft.config.hook.SelfServiceLimits;
import io.mailraft.config.hook.WebhookReader;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.quota.QuotaReader;
import io.mailraft.config.receiver.ReceiverReader;
import io.mailraft.config.receiver.ReplyRuleReader;
import io.mailraft.config.rewriting.RewritingReader;
import io.mailraft.config.value.DomainName;
import io.mailraft.config.value.EnumNames;
import io.mailraft.config.yaml.YamlSection;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.config.zone.ZoneReader;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * Reader of the keys of the cluster document, from the document itself or from {@code
 * mailraft.yaml}.
 */
public final class ClusterDocumentReader {
  private static final Duration PAUSE_MIN = Duration.ofSeconds(1);
  private static final Duration PAUSE_MAX = Duration.ofDays(30);

  private static final Duration DELAY_MIN = Duration.ofSeconds(1);
  private static final Duration DELAY_MAX = Duration.ofDays(30);
  private static final int NAME_CHARS_MAX = 100;

  private ClusterDocumentReader() {}

  public static ClusterDocumentSettings read(YamlSection root) {
    Map<String, ZoneConfig> zones = ZoneReader.zones(root.section("zones"));
    boolean untrusted = root.flag("untrustedAccounts", false);
    ClusterDocumentSettings settings =
        new ClusterDocumentSettings(
            zones,
            ZoneReader.routingOrder(root),
            ReceiverReader.receivers(root.section("receivers"), Optional.empty()),
            QuotaReader.quotas(root.section("quotas"), untrusted),
            root.duration(
                "blocklistPause", ClusterDocumentSettings.BLOCKLIST_PAUSE, PAUSE_MIN, PAUSE_MAX),
            dkimProvider(root.section("dkim")),
            WebhookReader.read(root.section("webhooks"), zones.keySet()),
            SelfServiceLimits.read(root.section("selfService")),
            ReplyRuleReader.rules(root),
            notifications(root.section("notifications"), root.section("mailerDaemon")),
            SuppressionSettings.read(root.section("suppression")),
            ReportSettings.read(root, zones.keySet()),
            UnsubscribeSettings.read(root.section("unsubscribe")),
            HookReader.read(root.section("hooks"), zones.keySet()),
            RewritingReader.read(root.section("rewriting"), zones.keySet()),
            SenderRule.read(root.section("senders"), zones.keySet()),
            DeliveryLogSettings.read(root.section("deliveryLog")),
            ConsoleSettings.read(root.section("console")),
            AcmeSettings.read(root),
            untrusted);
    NextZoneCheck.check(settings, root);
    return settings;
  }

  private static NotificationSettings notifications(YamlSection section, YamlSection mailerDaemon) {
    NotificationSettings byDefault = NotificationSettings.DEFAULT;
    NotificationSettings settings =
        new NotificationSettings(
            section.list(
                "default",
                byDefault.byDefault(),
                NotificationSettings.Reason.values().length,
                text -> EnumNames.parse(NotificationSettings.Reason.class, text)),
            section.duration("delayAfter", byDefault.delayAfter(), DELAY_MIN, DELAY_MAX),
            mailerDaemon.value("name", byDefault.name(), ClusterDocumentReader::displayName),
            mailerDaemon.value("address", MailAddress::parseSetting),
            mailerDaemon.value("postmaster", MailAddress::parseSetting));
    section.end();
    mailerDaemon.end();
    return settings;
  }

  private static String displayName(String text) {
    if (text.isBlank()
        || text.length() > NAME_CHARS_MAX
        || text.chars().anyMatch(Character::isISOControl)) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text) + " is not a name of 1 to " + NAME_CHARS_MAX + " characters");
    }
    return text;
  }

  private static Optional<String> dkimProvider(YamlSection section) {
    Optional<String> provider =
        section.value(
            "provider",
            text ->
                DomainName.of(text)
                    .filter(domain -> domain.indexOf('.') > 0)
                    .orElseThrow(() ->
                        new IllegalArgumentException(
                            ConfigProblems.quoted(text) + " is not a domain, like example.com")));
    section.end();
    return provider;
  }
}
