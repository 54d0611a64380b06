package io.mailraft.config.zone;

import io.mailraft.config.value.DocumentName;
import java.util.List;
import java.util.Optional;

/**
 * Source addresses of a zone.
 *
 * @param sources addresses of the pool; if empty, every node uses its own addresses
 * @param ipv6 preference between IPv4 and IPv6
 * @param hash key that assigns messages to sources
 */
public record ZonePool(List<PoolSource> sources, Ipv6 ipv6, PoolHash hash) {

  /** An empty pool: every node uses its own addresses. */
  public static final ZonePool NONE = new ZonePool(List.of(), Ipv6.AUTO, PoolHash.NONE);

  /** Preferences between IPv4 and IPv6. */
  public enum Ipv6 {
    /** Both, in turn. */
    AUTO,
    /** IPv6 first. */
    PREFER,
    /** IPv4 only. */
    NEVER
  }

  /** Keys that assign a message to a source. */
  public enum PoolHash implements DocumentName {
    /** No key: sources are chosen by weight only. */
    NONE,
    /** The envelope sender: its mail keeps one source while the pool does not change. */
    SENDER,
    /** The recipient's domain. */
    RECIPIENT_DOMAIN
  }

  public ZonePool {
    sources = List.copyOf(sources);
  }

  /** Returns the zone that gets the mail for which all warm-ups of the pool are used up today. */
  public Optional<String> overflow() {
    return sources.stream()
        .flatMap(source -> source.warmUp().stream())
        .flatMap(warmUp -> warmUp.overflow().stream())
        .findFirst();
  }
}
