package io.mailraft.config.feedback;

import io.mailraft.config.address.MailAddress;
import io.mailraft.config.hook.WebhookReader;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.DomainName;
import io.mailraft.config.yaml.YamlSection;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.runtime.text.AsciiCase;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Signed return paths, and what happens to the mail that arrives there.
 *
 * @param domain domain of the return paths
 * @param postmaster address that gets mail which is no report about a delivery
 * @param zones zones whose mail has signed return paths; empty: all zones, except those that log in
 *     to a provider, because providers accept only certain envelope senders
 * @param forwardToSender whether reports are forwarded to the original sender
 * @param maxQueuedBytes limit of the open mail of the listener for reports in the cluster
 * @param trusted reporters whose reports can start a sanction
 */
public record ReportSettings(
    String domain,
    String postmaster,
    List<String> zones,
    boolean forwardToSender,
    long maxQueuedBytes,
    TrustedReporters trusted) {
  /** Default of {@link #maxQueuedBytes}. */
  public static final long QUEUED_BYTES_DEFAULT = 1L << 30;

  private static final int ZONES_MAX = 1_000;

  public ReportSettings {
    zones = List.copyOf(zones);
  }

  /** Returns whether mail of a zone has signed return paths. */
  public boolean includes(ZoneConfig zone) {
    return zones.isEmpty() ? zone.security().login().isEmpty() : zones.contains(zone.name());
  }

  /**
   * Reads the section {@code reports}.
   *
   * @param zoneNames names of the zones of the document
   * @return empty if there is no such section
   */
  public static Optional<ReportSettings> read(YamlSection root, Set<String> zoneNames) {
    YamlSection section = root.section("reports");
    Optional<String> domain = section.value("domain", ReportSettings::domain);
    Optional<String> postmaster = section.value("postmaster", MailAddress::parseSetting);
    List<String> zones =
        section.list("zones", List.of(), ZONES_MAX, text -> WebhookReader.zone(text, zoneNames));
    boolean forward = section.flag("forwardToSender", true);
    long maxQueued = section.size("maxQueuedBytes", QUEUED_BYTES_DEFAULT, 1L << 20, 1L << 40);
    TrustedReporters trusted = TrustedReporters.read(section);
    if (root.has("reports") && section.isMappingOrAbsent()) {
      if (!section.has("domain")) {
        section.refuse("domain", "missing; give a domain whose MX record leads to this cluster");
      }
      if (!section.has("postmaster")) {
        section.refuse("postmaster", "missing; give the address that gets unexpected mail");
      }
    }
    if (postmaster.isPresent()
        && domain.isPresent()
        && AsciiCase.lower(postmaster.get()).endsWith("@" + domain.get())) {
      section.refuse(
          "postmaster",
          "is in the domain of the reports, so that mail would loop; use another one");
    }
    section.end();
    return domain.isPresent() && postmaster.isPresent()
        ? Optional.of(
            new ReportSettings(domain.get(), postmaster.get(), zones, forward, maxQueued, trusted))
        : Optional.empty();
  }

  private static String domain(String text) {
    return DomainName.of(text)
        .filter(name -> name.indexOf('.') > 0)
        .orElseThrow(() ->
            new IllegalArgumentException(
                ConfigProblems.quoted(text) + " is not a domain, like bounces.example.com"));
  }
}
