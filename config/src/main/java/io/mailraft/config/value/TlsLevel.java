package io.mailraft.config.value;

/**
 * Protection that mail to a receiver needs. DANE and MTA-STS can raise it, except {@link #NONE}.
 */
public enum TlsLevel {
  /** Clear text. DANE and MTA-STS are ignored. */
  NONE,
  /** TLS if the host offers it, with any certificate. */
  OPPORTUNISTIC,
  /** TLS with any certificate. */
  REQUIRE,
  /** TLS with a certificate of a known authority for the name of the host. */
  VERIFY
}
