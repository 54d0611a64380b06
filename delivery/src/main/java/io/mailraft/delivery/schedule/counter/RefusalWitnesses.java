package io.mailraft.delivery.schedule.counter;

import io.mailraft.config.receiver.AutomationRule;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.config.value.DomainName;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * Mailboxes and domains of one site that have refused mail from one source in a row. Only hashes
 * are kept, because addresses would need far more memory. Thread-safe.
 */
public final class RefusalWitnesses {
  /** The mail that a refusal concerns. */
  public enum Reach {
    /** Only the refused delivery. */
    DELIVERY,
    /** All mail for the recipient domain. */
    DOMAIN,
    /** All mail for the site. */
    SITE
  }

  /** Maximum length of each list; the oldest mark is dropped. */
  private static final int MARKS_MAX = 12;

  private static final List<ReplyCategory> CATEGORIES = List.of(ReplyCategory.values());
  private static final int HASH_BITS = 28;
  private static final long HASH_MASK = (1L << HASH_BITS) - 1;
  private static final long[] NONE = {};

  /** Mailboxes that were refused since their domain last accepted a message. */
  private long[] mailboxes = NONE;

  /** Registered domains that have refused mail since the site last accepted a message. */
  private long[] domains = NONE;

  /** Counts a refusal after RCPT or the content, and returns the mail that it concerns. */
  public synchronized Reach onRefused(ReplyCategory category, String domain, String mailbox) {
    long ofMailbox = mark(category, domain, mailbox);
    long ofDomain = mark(category, "", DomainName.registered(domain));
    mailboxes = with(mailboxes, ofMailbox);
    domains = with(domains, ofDomain);
    if (countGroup(domains, ofDomain) >= AutomationRule.CONFIRMING_DOMAINS) {
      return Reach.SITE;
    }
    return countGroup(mailboxes, ofMailbox) >= AutomationRule.CONFIRMING_MAILBOXES
        ? Reach.DOMAIN
        : Reach.DELIVERY;
  }

  /** Called when the site has accepted a message for a domain. */
  public synchronized void onDelivered(String domain) {
    domains = NONE;
    forgetMailboxes(domain);
  }

  /**
   * Called when a pause begins, so that one mailbox cannot fail the next test.
   *
   * @param domain the only domain of the pause; empty if it concerns the site
   */
  public synchronized void onPaused(Optional<String> domain) {
    if (domain.isPresent()) {
      forgetMailboxes(domain.get());
    } else {
      mailboxes = NONE;
      domains = NONE;
    }
  }

  private void forgetMailboxes(String domain) {
    if (mailboxes.length > 0) {
      mailboxes =
          Arrays.stream(mailboxes)
              .filter(mark -> ((mark >>> HASH_BITS) & HASH_MASK) != hash(domain))
              .toArray();
    }
  }

  /** Returns the category, the hash of a group, and the hash of its member as one number. */
  private static long mark(ReplyCategory category, String group, String member) {
    return ((((long) CATEGORIES.indexOf(category) << HASH_BITS) | hash(group)) << HASH_BITS)
        | hash(member);
  }

  private static long hash(String text) {
    return text.hashCode() & HASH_MASK;
  }

  private static long[] with(long[] marks, long mark) {
    long[] all =
        LongStream.concat(Arrays.stream(marks).filter(one -> one != mark), LongStream.of(mark))
            .toArray();
    return Arrays.copyOfRange(all, Math.max(0, all.length - MARKS_MAX), all.length);
  }

  private static long countGroup(long[] marks, long mark) {
    return Arrays.stream(marks).filter(one -> one >>> HASH_BITS == mark >>> HASH_BITS).count();
  }
}
