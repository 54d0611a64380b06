package io.mailraft.delivery.smtp;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits that sites have shown by their replies: recipients per transaction and messages per
 * connection. A limit expires after an hour, so that a raised one is found. Thread-safe.
 */
public final class LearnedLimits {
  private static final Logger LOG = LoggerFactory.getLogger(LearnedLimits.class);
  private static final Duration REMEMBERED = Duration.ofHours(1);
  private static final int ENTRIES_MAX = 10_000;

  private final Cache<String, Integer> recipients = cache();
  private final Cache<String, Integer> messages = cache();
  private final Cache<String, Integer> recipientsOfMessage = cache();

  private static Cache<String, Integer> cache() {
    return Caffeine.newBuilder().maximumSize(ENTRIES_MAX).expireAfterWrite(REMEMBERED).build();
  }

  /** Returns the maximum number of recipients of one transaction. */
  public int recipients(String site, String messageId, int configured) {
    return least(recipientsOfMessage, key(site, messageId), least(recipients, site, configured));
  }

  private static String key(String site, String messageId) {
    return messageId + " " + site;
  }

  /** Returns the maximum number of messages over one connection. */
  public int messages(String site, int configured) {
    return least(messages, site, configured);
  }

  private static int least(Cache<String, Integer> cache, String site, int configured) {
    Integer learned = cache.getIfPresent(site);
    return learned == null ? configured : Math.min(learned, configured);
  }

  /** Records that the site accepts at most this number of recipients in one transaction. */
  void learnRecipients(String site, int most) {
    learn(recipients, "recipients_per_transaction", site, most);
  }

  /** Records a number of recipients per transaction that applies to one message only. */
  void limitMessage(String site, String messageId, int most) {
    recipientsOfMessage.asMap().merge(key(site, messageId), most, Math::min);
  }

  /** Records that the site accepts at most this number of messages over one connection. */
  void learnMessages(String site, int most) {
    learn(messages, "messages_per_connection", site, most);
  }

  private static void learn(Cache<String, Integer> cache, String name, String site, int most) {
    Integer before = cache.getIfPresent(site);
    if (before == null || most < before) {
      LOG.info("limit of site learned site={} {}={}", site, name, most);
      cache.put(site, Math.max(1, most));
    }
  }

  /** Removes the message limit, after a new connection was refused its first message. */
  void forgetMessages(String site) {
    messages.invalidate(site);
  }
}
