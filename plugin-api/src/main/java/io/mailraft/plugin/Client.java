package io.mailraft.plugin;

import java.net.InetAddress;
import java.util.Optional;

/**
 * Client that submits mail.
 *
 * @param listener name of the listener
 * @param address IP address of the client
 * @param protocol protocol name, such as ESMTPSA or HTTP
 * @param helo name from EHLO or HELO; empty before it is known
 * @param account authenticated account; empty if none
 * @param tls protection of the connection; empty without TLS
 */
public record Client(
    String listener,
    InetAddress address,
    String protocol,
    String helo,
    String account,
    Optional<Tls> tls) {

  /**
   * Parameters of a TLS session.
   *
   * @param version such as TLSv1.3
   * @param cipher name of the cipher suite, such as TLS_AES_256_GCM_SHA384
   */
  public record Tls(String version, String cipher) {}
}
