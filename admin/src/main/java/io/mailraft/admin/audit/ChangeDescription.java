package io.mailraft.admin.audit;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.mailraft.api.admin.AuditChange;
import io.mailraft.api.admin.AuditEntry;
import io.mailraft.api.admin.AuditField;
import io.mailraft.queue.replica.CommittedChanges;
import io.mailraft.runtime.task.ComputePool;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** Description of what a call has committed, without secrets and of limited size. */
final class ChangeDescription {
  static final String ADDED = "added";
  static final String CHANGED = "changed";
  static final String REMOVED = "removed";

  /** Size after which further objects and fields are only counted. */
  private static final int BYTES_MAX = 10_000;

  private final AuditEntry.Builder entry = AuditEntry.newBuilder();
  private int bytes;

  private ChangeDescription() {}

  /**
   * Returns an entry that has only {@code changes} and {@code omitted_changes}.
   *
   * @param isStoredSecret returns whether the cluster has a secret with a name
   */
  static AuditEntry of(CommittedChanges committed, Predicate<String> isStoredSecret) {
    ChangeDescription description = new ChangeDescription();
    committed.document().ifPresent(document -> description.add(document, isStoredSecret));
    List<CommittedChanges.Entry> entries = committed.entries();
    for (EntryKinds.Kind kind : EntryKinds.ALL) {
      entries.stream()
          .filter(written -> written.namespace().equals(kind.namespace()))
          .forEach(written -> description.add(kind, written));
      description.omit(committed.omitted(kind.namespace()));
    }
    return description.entry.build();
  }

  private void add(CommittedChanges.Document document, Predicate<String> isStoredSecret) {
    AuditChange.Builder change = AuditChange.newBuilder().setKind("document").setEffect(CHANGED);
    DocumentFields fields =
        new DocumentFields(isStoredSecret, (path, old, next) -> add(change, path, old, next));
    entry.addChanges(
        ComputePool.SHARED.run(
            "audit of the cluster document",
            () -> {
              fields.compare(document.before(), document.after());
              return change;
            }));
  }

  private void add(EntryKinds.Kind kind, CommittedChanges.Entry written) {
    Map<String, ShownObject> before = objects(kind, written.key(), written.before());
    Map<String, ShownObject> after = objects(kind, written.key(), written.after());
    for (String id : Sets.union(before.keySet(), after.keySet())) {
      add(Optional.ofNullable(before.get(id)), Optional.ofNullable(after.get(id)));
    }
  }

  private static Map<String, ShownObject> objects(
      EntryKinds.Kind kind, String key, Optional<ByteString> value) {
    Map<String, ShownObject> objects = new LinkedHashMap<>();
    try {
      if (value.isPresent()) {
        kind.reader().read(key, value.get()).forEach(object -> objects.put(object.id(), object));
      }
    } catch (InvalidProtocolBufferException _) {
      // Calls can replace and remove a damaged entry.
      objects.put("", new ShownObject("damaged entry", key + " of " + kind.namespace()));
    }
    return objects;
  }

  private void add(Optional<ShownObject> before, Optional<ShownObject> after) {
    ShownObject object = after.or(() -> before).orElseThrow();
    AuditChange.Builder change =
        AuditChange.newBuilder()
            .setKind(object.kind())
            .setName(FieldValue.cut(AuditSecrets.hidden(object.name())))
            .setEffect(before.isEmpty() ? ADDED : after.isEmpty() ? REMOVED : CHANGED);
    boolean fits = bytes < BYTES_MAX;
    if (before.isPresent() && after.isPresent()) {
      for (String field : Sets.union(object.fields().keySet(), before.get().fields().keySet())) {
        add(change, field, object.effective(field, before.get()), object.effective(field, object));
      }
      if (change.getFieldsCount() + change.getOmittedFields() == 0) {
        return;
      }
    } else if (after.isPresent()) {
      object.fields().forEach((field, value) -> add(change, field, FieldValue.NONE, value));
    } else {
      object.fields().forEach((field, value) -> add(change, field, value, FieldValue.NONE));
    }
    if (fits) {
      entry.addChanges(change);
      bytes += change.clearFields().build().getSerializedSize();
    } else {
      omit(1);
    }
  }

  private void add(AuditChange.Builder change, String name, FieldValue before, FieldValue after) {
    if (!before.differsFrom(after)) {
      return;
    }
    if (bytes < BYTES_MAX) {
      AuditField field = before.to(AuditSecrets.hidden(name), after);
      change.addFields(field);
      bytes += field.getSerializedSize();
    } else {
      change.setOmittedFields(change.getOmittedFields() + 1);
    }
  }

  private void omit(long objects) {
    entry.setOmittedChanges(entry.getOmittedChanges() + objects);
  }
}
