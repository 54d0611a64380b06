package io.mailraft.node.adapter;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.google.protobuf.ByteString;
import io.mailraft.delivery.tls.StsPolicy;
import io.mailraft.delivery.tls.StsPolicyStore;
import io.mailraft.queue.control.KeyValueTable;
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
  private static final String NAMESPACE = "mta-sts";
  private static final int PAGE = 500;

  /** Stored policies above which this node stores no others. They stay in its memory. */
  private static final int POLICIES_MAX = 200_000;

  /** Length above which a policy is not stored. Usual ones have a few hundred bytes. */
  private static final int POLICY_BYTES_MAX = 8 << 10;

  private static final Duration CLEANED_EVERY = Duration.ofDays(1);

  private final KeyValueStore store;
  private final InstantSource clock;
  private Instant lastCleaned = Instant.EPOCH;
  private int count;

  public ReplicatedStsPolicies(KeyValueStore store, InstantSource clock) {
    this.store = store;
    this.clock = clock;
  }

  @Override
  public Optional<Stored> read(String domain) {
    return store.get(NAMESPACE, domain).flatMap(row -> parse(domain, row.value()));
  }

  private static Optional<Stored> parse(String domain, ByteString value) {
    List<String> parts =
        Splitter.on(CharMatcher.anyOf(" \n")).limit(3).splitToList(value.toStringUtf8());
    try {
      return Optional.of(
          new Stored(
              parts.get(0), parts.get(2), Instant.ofEpochMilli(Long.parseLong(parts.get(1)))));
    } catch (NumberFormatException | IndexOutOfBoundsException e) {
      LOG.warn("stored MTA-STS policy is unreadable domain={}", domain, e);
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
      store.put(
          NAMESPACE,
          domain,
          ByteString.copyFromUtf8(
              policy.id() + " " + policy.fetched().toEpochMilli() + "\n" + policy.text()));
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
    int kept = 0;
    String after = "";
    List<KeyValueTable.Row> page;
    do {
      page = store.list(NAMESPACE, "", after, PAGE);
      List<KeyValueStore.Change> expired =
          page.stream()
              .filter(
                  row -> parse(row.key(), row.value()).filter(one -> applies(one, now)).isEmpty())
              .map(
                  row ->
                      new KeyValueStore.Change(
                          NAMESPACE, row.key(), Optional.empty(), row.revision()))
              .toList();
      // If another node has changed one of them meanwhile, the next day removes the others.
      if (!expired.isEmpty() && !store.write(expired)) {
        LOG.debug("expired MTA-STS policies not removed count={}", expired.size());
      }
      kept += page.size() - expired.size();
      after = page.isEmpty() ? after : page.getLast().key();
    } while (page.size() == PAGE);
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
