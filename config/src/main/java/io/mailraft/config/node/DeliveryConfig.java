package io.mailraft.config.node;

import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.value.Cidr;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Settings of outbound delivery on one node.
 *
 * @param helo name in EHLO and in the Received header; by default the {@code hostname} of the first
 *     listener
 * @param receivers settings for receivers where the cluster document has none
 * @param refusedNetworks networks to which mail is not delivered if an MX record leads there, in
 *     addition to loopback and link-local networks
 * @param allowedNetworks private networks to which MX records and address literals may lead
 * @param authorities PEM file with the certificate authorities of remote hosts; empty for those of
 *     the Java runtime
 */
public record DeliveryConfig(
    Optional<String> helo,
    ReceiverSettings receivers,
    List<Cidr> refusedNetworks,
    List<Cidr> allowedNetworks,
    Optional<Path> authorities) {

  public DeliveryConfig {
    refusedNetworks = List.copyOf(refusedNetworks);
    allowedNetworks = List.copyOf(allowedNetworks);
  }
}
