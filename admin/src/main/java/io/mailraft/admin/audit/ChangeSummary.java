package io.mailraft.admin.audit;

import com.google.common.base.CharMatcher;
import io.mailraft.api.admin.AuditChange;
import io.mailraft.api.admin.AuditEntry;
import io.mailraft.api.admin.AuditField;
import java.util.ArrayList;
import java.util.List;

/** Changes of an audit entry as text, with a line for each object. */
final class ChangeSummary {
  /** A value must not begin a line, because that could pass for another change. */
  private static final CharMatcher LINE_BREAKS = CharMatcher.anyOf("\r\n");

  private ChangeSummary() {}

  static String of(AuditEntry entry) {
    if (entry.getUnchanged()) {
      return "nothing changed";
    }
    List<String> lines = new ArrayList<>();
    entry.getChangesList().forEach(change -> lines.add(LINE_BREAKS.replaceFrom(line(change), ' ')));
    if (entry.getOmittedChanges() > 0) {
      lines.add(more(entry.getOmittedChanges(), "change"));
    }
    return String.join("\n", lines);
  }

  private static String line(AuditChange change) {
    boolean stays = change.getEffect().equals(ChangeDescription.CHANGED);
    List<String> fields = new ArrayList<>();
    for (AuditField field : change.getFieldsList()) {
      fields.add(field.getName() + ": " + (stays ? transition(field) : onlyValue(field)));
    }
    if (change.getOmittedFields() > 0) {
      fields.add(more(change.getOmittedFields(), "field"));
    }
    return change.getKind()
        + (change.getName().isEmpty() ? "" : " " + change.getName())
        + (stays && !fields.isEmpty() ? "" : " " + change.getEffect())
        + (fields.isEmpty() ? "" : ": " + String.join("; ", fields));
  }

  private static String transition(AuditField field) {
    if (field.getHidden()) {
      return field.getBefore().isEmpty()
          ? "set"
          : field.getAfter().isEmpty() ? "removed" : "changed";
    }
    return orNotSet(field.getBefore()) + " -> " + orNotSet(field.getAfter());
  }

  private static String onlyValue(AuditField field) {
    return field.getBefore() + field.getAfter();
  }

  private static String orNotSet(String value) {
    return value.isEmpty() ? "(not set)" : value;
  }

  private static String more(long count, String noun) {
    return "and " + count + " more " + noun + (count == 1 ? "" : "s");
  }
}
