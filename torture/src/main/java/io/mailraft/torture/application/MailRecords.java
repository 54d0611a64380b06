package io.mailraft.torture.application;

import io.mailraft.torture.check.MailKind;
import io.mailraft.torture.check.MailRecord;
import io.mailraft.torture.check.Violations;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Records of all messages of the application. The id of a message is the local part of its sender
 * and of its recipient. Thread-safe.
 */
final class MailRecords {
  private final Map<String, MailRecord> records = new ConcurrentHashMap<>();
  private final AtomicInteger numbers = new AtomicInteger();
  private final Violations violations;

  MailRecords(Violations violations) {
    this.violations = violations;
  }

  /** Adds the record of a message that is about to be submitted. */
  MailRecord create(MailKind kind) {
    String id = kind.label() + "-" + numbers.incrementAndGet();
    MailRecord record = new MailRecord(id, kind, System.nanoTime(), violations);
    records.put(id, record);
    return record;
  }

  /** Returns the record of a sender or recipient. */
  Optional<MailRecord> byAddress(String address) {
    return Optional.ofNullable(
        records.get(address.substring(0, Math.max(0, address.indexOf('@')))));
  }

  Collection<MailRecord> all() {
    return records.values();
  }
}
