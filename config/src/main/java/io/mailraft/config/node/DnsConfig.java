package io.mailraft.config.node;

import io.mailraft.config.value.HostPort;
import java.time.Duration;
import java.util.List;

/**
 * Settings of DNS lookups.
 *
 * @param servers name servers, queried in turn; empty for the system's resolver settings
 * @param timeout timeout of one query to one server
 * @param trusted whether nobody can change answers on the way from the servers, so that their
 *     result of the DNSSEC validation counts; servers on loopback are always trusted
 * @param validate whether the node validates DNSSEC signatures itself
 * @param trustAnchors DS records of the zones where the validation starts, in zone file format
 */
public record DnsConfig(
    List<HostPort> servers,
    Duration timeout,
    boolean trusted,
    boolean validate,
    List<String> trustAnchors) {

  /** The keys of the root zone, as published by IANA: KSK-2017 and KSK-2024. */
  static final List<String> ROOT_KEYS =
      List.of(
          ". DS 20326 8 2 E06D44B80B8F1D39A95C0B0D7C65D08458E880409BBC683457104237C7F8EC8D",
          ". DS 38696 8 2 683D2D0ACB8C9B712A1948B27F741219298D0A450D612C483AF444A4C0FB2B16");

  public DnsConfig {
    servers = List.copyOf(servers);
    trustAnchors = List.copyOf(trustAnchors);
  }

  /** Creates settings that trust only name servers on loopback. */
  public DnsConfig(List<HostPort> servers, Duration timeout) {
    this(servers, timeout, false, false, ROOT_KEYS);
  }
}
