package io.mailraft.node.adapter;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.delivery.tls.StsPolicy;
import io.mailraft.delivery.tls.StsPolicyStore;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.control.UnreadableEntryException;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * MTA-STS policies in the control group, by domain. A value is the id of the policy, the time at
 * which it was fetched, and the policy file.
 */
public final class ReplicatedStsPolicies implements StsPolicyStore {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicatedStsPolicies.class);
  private static final Namespace<Stored> NAMESPACE =
      Namespace.ofText("mta-sts", EntryBackup.BACKUP_INCLUDED)
          .as(ReplicatedStsPolicies::fromText, ReplicatedStsPolicies::toText);

  /** Stored policies above which this node stores no others. They stay in its memory. */
  private static final int POLICIES_MAX = 200_000;

  /** Length above which a policy is not stored. Usual ones have a few hundred bytes. */
  private static final int POLICY_BYTES_MAX = 8 << 10;

  private static final Duration CLEANED_EVERY = Duration.ofDays(1);

  private final KeyValueStore store;
  private final InstantSource clock;
  private Instant lastCleaned = Instant.EPOCH;
  private long count;

  public ReplicatedStsPolicies(KeyValueStore store, InstantSource clock) {
    this.store = store;
    this.clock = clock;
  }

  @Override
  public Optional<Stored> read(String domain) {
    return store.get(NAMESPACE, domain).flatMap(ReplicatedStsPolicies::readable);
  }

  private static Stored fromText(String text) {
    List<String> parts = Splitter.on(CharMatcher.anyOf(" \n")).limit(3).splitToList(text);
    if (parts.size() < 3) {
      throw new IllegalArgumentException("expected an id, a time and a policy");
    }
    return new Stored(
        parts.get(0), parts.get(2), Instant.ofEpochMilli(Long.parseLong(parts.get(1))));
  }

  private static String toText(Stored policy) {
    return policy.id() + " " + policy.fetched().toEpochMilli() + "\n" + policy.text();
  }

  /** An unreadable policy counts as missing, so that it is fetched again. */
  private static Optional<Stored> readable(Row<Stored> row) {
    try {
      return Optional.of(row.value());
    } catch (UnreadableEntryException e) {
      LOG.warn("stored MTA-STS policy is unreadable domain={}", row.key(), e);
      return Optional.empty();
    }
  }

  @Override
  public void write(String domain, Stored policy) {
    try {
      removeExpired();
      if (policy.text().getBytes(StandardCharsets.UTF_8).length > POLICY_BYTES_MAX || !reserve()) {
        return;
      }
      store.put(NAMESPACE, domain, policy);
    } catch (QueueException | IllegalArgumentException e) {
      LOG.warn(
          "MTA-STS policy not stored, it applies on this node only domain={} error=\"{}\"",
          domain,
          e.getMessage());
    }
  }

  /** Counts a policy, which can replace another one. The next cleanup corrects the count. */
  private synchronized boolean reserve() {
    if (count >= POLICIES_MAX) {
      return false;
    }
    count++;
    return true;
  }

  /** Removes expired policies, at most once a day. Only writes make the store grow. */
  private void removeExpired() throws QueueException {
    Instant now = clock.instant();
    synchronized (this) {
      if (lastCleaned.plus(CLEANED_EVERY).isAfter(now)) {
        return;
      }
      lastCleaned = now;
    }
    store.deleteUnchanged(
        store
            .all(NAMESPACE, "")
            .filter(row -> readable(row).filter(policy -> applies(policy, now)).isEmpty())
            .map(Row::deletion));
    long kept = store.all(NAMESPACE, "").count();
    synchronized (this) {
      count = kept;
    }
  }

  private static boolean applies(Stored policy, Instant now) {
    try {
      return policy.fetched().plus(StsPolicy.parse(policy.text()).maxAge()).isAfter(now);
    } catch (IllegalArgumentException e) {
      // The text was valid when it was stored, so a newer version of this program wrote it.
      return true;
    }
  }
}
