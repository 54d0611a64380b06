package io.mailraft.delivery.reach;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.stream.Stream;

/**
 * Last results of this node with the receivers that it has used most recently. Thread-safe.
 *
 * <p>The lock of this class is taken under the lock of a zone, so no other code is called under it.
 */
final class ContactTable {
  /** Limit for each kind of result. The table is sent to all nodes once a second. */
  static final int CONTACTS_MAX = 32;

  /** Time for which a missing answer is reported. A host is not tried again for as long. */
  static final Duration FAILURE_KEPT = Duration.ofMinutes(1);

  private record Key(String zone, String receiver) {}

  private final SequencedMap<Key, Contact> answered = new LinkedHashMap<>();
  private final SequencedMap<Key, Contact> unanswered = new LinkedHashMap<>();

  synchronized void add(Contact contact) {
    Key key = new Key(contact.zone(), contact.receiver());
    boolean hasAnswered = contact.host().isPresent();
    (hasAnswered ? unanswered : answered).remove(key);
    SequencedMap<Key, Contact> table = hasAnswered ? answered : unanswered;
    table.putLast(key, contact);
    if (table.size() > CONTACTS_MAX) {
      table.pollFirstEntry();
    }
  }

  synchronized List<Contact> all(long nowNanos) {
    unanswered.values().removeIf(contact -> nowNanos - contact.nanos() >= FAILURE_KEPT.toNanos());
    return Stream.concat(answered.values().stream(), unanswered.values().stream()).toList();
  }

  synchronized void forgetFailures() {
    unanswered.clear();
  }
}
