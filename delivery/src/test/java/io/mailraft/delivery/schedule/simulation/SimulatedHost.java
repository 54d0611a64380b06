package io.mailraft.delivery.schedule.simulation;

import java.net.InetAddress;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;

/** The MX host of a domain in the simulation. */
final class SimulatedHost {
  /** Connections that a host of the kind {@link Kind#LIMITING} accepts. */
  static final int TOLERATED = 3;

  enum Kind {
    HEALTHY(200, 300),
    /** Takes seconds for each message. */
    SLOW(200, 8000),
    /** Pauses before its greeting. */
    PAUSING(35_000, 300),
    /** Drops all packets. */
    DEAD(0, 0),
    /** Accepts the connection, and never greets. */
    MUTE(0, 0),
    STALLS_AT_RCPT(200, 300),
    STALLS_AT_DOT(200, 300),
    /** Defers the first attempt of each delivery. */
    GREYLISTING(200, 300),
    /** Refuses connections above {@link #TOLERATED}. */
    LIMITING(200, 300),
    /** Defers each recipient, and the domain has a second host. */
    DEFERRING(200, 300),
    /** Refuses each recipient if the source is in 10.0.0.0/24. */
    BLOCKLISTING(200, 300),
    /** Has no IPv6 address. */
    IPV4_ONLY(200, 300),
    /** The MX record leads to a name without an address. */
    NO_ADDRESS(0, 0),
    /** The name servers of the domain do not answer. */
    NO_DNS(0, 0);

    final Duration greeting;
    final Duration transaction;

    Kind(int greetingMillis, int transactionMillis) {
      greeting = Duration.ofMillis(greetingMillis);
      transaction = Duration.ofMillis(transactionMillis);
    }
  }

  final String domain;
  final String name;
  final InetAddress address;

  /** Its connections, from the start of the attempt until the socket is closed. */
  final Set<SimulatedConnection> connections = new LinkedHashSet<>();

  Kind kind;
  boolean hasFailed;
  int attempts;
  int opened;
  int refused;
  int delivered;

  SimulatedHost(String domain, int address, Kind kind) {
    this.domain = domain;
    this.name = "mx." + domain;
    this.address = InetAddress.ofLiteral("2001:db8::" + Integer.toHexString(address));
    this.kind = kind;
  }

  @Override
  public String toString() {
    return name + " (" + kind + ")";
  }
}
