package io.mailraft.config.zone;

import io.mailraft.config.value.HostPort;
import java.util.Optional;

/**
 * Proxy that owns the address of a source, so that every node can send from this address.
 *
 * @param server where the proxy listens
 * @param login login at a SOCKS5 proxy (RFC 1929); empty if the proxy needs none
 */
public record SourceProxy(Protocol protocol, HostPort server, Optional<ZoneSecurity.Login> login) {

  /** Protocols by which a node asks the proxy for a connection. */
  public enum Protocol {
    /** RFC 1928. The proxy chooses the source address. */
    SOCKS5,
    /** Version 2 of the PROXY protocol. The header names the source address and the host. */
    HAPROXY
  }

  /** Returns the name of the proxy in replies and logs. */
  @Override
  public String toString() {
    return (protocol == Protocol.SOCKS5 ? "SOCKS5 proxy " : "HAProxy ") + server;
  }
}
