package io.mailraft.delivery.schedule;

import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.ReceiverResolver;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.config.zone.ZoneSecurity;
import io.mailraft.delivery.ZoneAssignment;
import io.mailraft.delivery.route.SourcePool;
import io.mailraft.delivery.smtp.Connector;
import io.mailraft.mail.smtp.SmtpReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The present assignment of a zone and its sources. Changed under the zone's lock; the assignment
 * and the reasons why the zone is closed can be read without it.
 */
final class ZonePlan {
  static final SmtpReply STOPPING = SmtpReply.of(451, "4.3.2", "This node is stopping");
  static final SmtpReply CHANGED = SmtpReply.of(451, "4.3.5", "The zone has changed");
  static final SmtpReply UNSERVED =
      SmtpReply.of(451, "4.3.2", "This node has no share of the zone's connection limit");

  private final Connector connector;
  private final SourcePool pool;
  private volatile ZoneAssignment assignment;
  private volatile Optional<SmtpReply> proxyFailure = Optional.empty();
  private volatile boolean stopping;
  private Optional<String> overflow = Optional.empty();

  ZonePlan(ZoneAssignment assignment, EngineResources resources) {
    this.assignment = assignment;
    this.connector = resources.connector();
    this.pool = new SourcePool(assignment, resources.helo(), resources.ownSources());
    follow(assignment);
  }

  /**
   * Uses the assigned sources, except those whose proxy has failed. If none is left, the zone takes
   * no claims, so that they go to other nodes or wait in the queue.
   */
  void follow(ZoneAssignment fresh) {
    assignment = fresh;
    overflow = fresh.config().pool().overflow();
    List<PoolSource> working = new ArrayList<>();
    List<SmtpReply> failures = new ArrayList<>();
    for (PoolSource source : fresh.sources()) {
      connector.proxyFailure(source).ifPresentOrElse(failures::add, () -> working.add(source));
    }
    pool.follow(fresh.withSources(working));
    proxyFailure = pool.sources().isEmpty() ? failures.stream().findFirst() : Optional.empty();
  }

  ZoneAssignment assignment() {
    return assignment;
  }

  ZoneConfig config() {
    return assignment.config();
  }

  ReceiverResolver receivers() {
    return assignment.receivers();
  }

  SourcePool pool() {
    return pool;
  }

  /** Returns the zone that gets the mail for which all warm-ups are used up today. */
  Optional<String> overflow() {
    return overflow;
  }

  PooledConnection.Protection protection(Site site) {
    ZoneSecurity security = config().security();
    return new PooledConnection.Protection(
        site.route().fixed() ? security.nextHopTls() : site.settings().get(ReceiverKey.TLS),
        security);
  }

  /** Lets the zone open no more connections and start no more transactions. */
  void stop() {
    stopping = true;
  }

  boolean isStopping() {
    return stopping;
  }

  /** Returns the failure of a proxy if no source is left on this node. */
  Optional<SmtpReply> proxyFailure() {
    return proxyFailure;
  }

  /** Returns why the zone takes no claims now; empty if it does. */
  Optional<SmtpReply> closedReason() {
    if (stopping) {
      return Optional.of(STOPPING);
    }
    return assignment.connections() == 0 ? Optional.of(UNSERVED) : proxyFailure;
  }

  /** Returns why a claim cannot wait at a site again; empty if it can. */
  Optional<SmtpReply> closedReason(Site site) {
    return closedReason().or(() -> Optional.of(CHANGED).filter(_ -> !site.route().fits(config())));
  }
}
