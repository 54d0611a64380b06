package io.mailraft.delivery.status;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Status of a zone's mail to one site from one source, at one moment.
 *
 * @param site name of the site: its hosts and port
 * @param source local address; for the node's own addresses the one that represents all of them
 * @param window maximum number of connections that the site's replies allow
 * @param connections connections that are open or being opened
 * @param waiting waiting claims that may use this source; a claim that may use several sources
 *     counts for each of them
 * @param phase what waiting claims wait for
 */
public record SiteStatus(
    String site, String source, int window, int connections, int waiting, Phase phase) {

  /** Prefix of the limit on all connections of a zone. */
  public static final String ZONE_LIMIT = "zone:";

  /** What waiting claims wait for. */
  public sealed interface Phase {

    /** Returns the start of the phase. */
    Instant since();

    /** Returns a short description. */
    String text();
  }

  /** Claims are sent. */
  public record Ready(Instant since) implements Phase {
    @Override
    public String text() {
      return "ready";
    }
  }

  /**
   * Claims wait for send permits.
   *
   * @param counters names of the counters, at least one of which is exhausted
   */
  public record Throttled(List<String> counters, Instant since) implements Phase {
    public Throttled {
      counters = List.copyOf(counters);
    }

    @Override
    public String text() {
      return "throttled by " + String.join(", ", counters);
    }
  }

  /**
   * Claims wait for a connection.
   *
   * @param limit name of the exhausted limit; {@code zone:} and the zone's name if all connections
   *     of the zone are in use
   */
  public record ConnectionsFull(String limit, Instant since) implements Phase {
    @Override
    public String text() {
      return "connection limit " + limit + " reached";
    }
  }

  /**
   * The site does not work, and claims wait for its next probe.
   *
   * @param until time of the next attempt
   * @param reply reply of the site, or this node's own reason
   */
  public record BackingOff(Instant until, String reply, Instant since) implements Phase {
    @Override
    public String text() {
      return "backing off until " + until + ": " + reply;
    }
  }

  /**
   * The site has blocklisted the source. Claims use another source, or are deferred at once if
   * there is none.
   *
   * @param until time at which the source is tested or used again
   * @param reply reply of the site
   * @param domain the only recipient domain that is concerned; empty for the whole site
   */
  public record Blocklisted(Instant until, String reply, Instant since, Optional<String> domain)
      implements Phase {
    @Override
    public String text() {
      return "blocklisted"
          + domain.map(one -> " for " + one).orElse("")
          + ", next test at "
          + until
          + ": "
          + reply;
    }
  }
}
