package io.mailraft.config.hook;

import io.mailraft.config.value.Cidr;
import io.mailraft.config.yaml.YamlSection;
import java.time.Duration;
import java.util.List;

/**
 * Section {@code selfService} of the cluster document: limits of the API keys, domains and webhooks
 * that accounts manage themselves.
 *
 * @param keysMax number of keys up to which an account can add one
 * @param domainsMax number of domains and claims up to which an account can add one
 * @param webhooksMax endpoints of one account
 * @param webhooksTotalMax endpoints of all accounts together
 * @param eventAgeMax age at which an endpoint of an account loses an event that it has not accepted
 * @param allowedNetworks private networks in which the endpoints of accounts can be
 */
public record SelfServiceLimits(
    int keysMax,
    int domainsMax,
    int webhooksMax,
    int webhooksTotalMax,
    Duration eventAgeMax,
    List<Cidr> allowedNetworks) {
  /** Limits of a document without the section. */
  public static final SelfServiceLimits DEFAULT =
      new SelfServiceLimits(10, 0, 5, 1_000, Duration.ofDays(7), List.of());

  public SelfServiceLimits {
    allowedNetworks = List.copyOf(allowedNetworks);
  }

  /** Reads the section. */
  public static SelfServiceLimits read(YamlSection section) {
    SelfServiceLimits limits =
        new SelfServiceLimits(
            section.integer("maxKeys", DEFAULT.keysMax, 0, 100),
            section.integer("maxDomains", DEFAULT.domainsMax, 0, 1_000),
            section.integer("maxWebhooks", DEFAULT.webhooksMax, 0, 100),
            section.integer("maxWebhooksTotal", DEFAULT.webhooksTotalMax, 0, 2_000),
            section.duration(
                "maxEventAge", DEFAULT.eventAgeMax, Duration.ofMinutes(10), Duration.ofDays(7)),
            section.list("allowedNetworks", List.of(), WebhookReader.NETWORKS_MAX, Cidr::parse));
    section.end();
    return limits;
  }
}
