package io.mailraft.admin.audit;

import com.google.common.base.Strings;
import io.mailraft.api.admin.AuditField;
import io.mailraft.config.value.HttpUrls;
import io.mailraft.queue.shard.row.StoredTexts;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Value of a field for the audit log.
 *
 * @param compared the complete value, which is only compared
 * @param texts the value, or the elements of a list, without secrets
 * @param hidden whether nothing of the value may be shown
 */
record FieldValue(Object compared, List<String> texts, boolean hidden) {
  /** Value of a field that is not set. */
  static final FieldValue NONE = new FieldValue(List.of(), List.of(), false);

  private static final int CHARS_MAX = 300;

  /** Returns a harmless value. It can still contain a URL or an API key, which are hidden. */
  static FieldValue shown(List<String> texts) {
    return new FieldValue(texts, texts.stream().map(AuditSecrets::hidden).toList(), false);
  }

  static FieldValue shown(String text) {
    return shown(List.of(text));
  }

  /** Returns a value that is, or can contain, a secret. */
  static FieldValue hidden(Object value) {
    return new FieldValue(value, List.of(HttpUrls.HIDDEN), true);
  }

  boolean differsFrom(FieldValue other) {
    return !compared.equals(other.compared);
  }

  /** Returns the change from this value to a different one. */
  AuditField to(String name, FieldValue next) {
    AuditField.Builder field = AuditField.newBuilder().setName(cut(name));
    String before = String.join(", ", texts);
    String after = String.join(", ", next.texts);
    if (hidden || next.hidden || texts.equals(next.texts)) {
      return field
          .setHidden(true)
          .setBefore(texts.isEmpty() ? "" : HttpUrls.HIDDEN)
          .setAfter(next.texts.isEmpty() ? "" : HttpUrls.HIDDEN)
          .build();
    }
    if (Math.max(before.length(), after.length()) <= CHARS_MAX) {
      return field.setBefore(before).setAfter(after).build();
    }
    // The beginnings of long values can be equal, so what both have is left out first.
    Set<String> common = new HashSet<>(texts);
    common.retainAll(new HashSet<>(next.texts));
    if (!common.isEmpty() && !(common.containsAll(texts) && common.containsAll(next.texts))) {
      return field.setBefore(without(common)).setAfter(next.without(common)).build();
    }
    int equal = Strings.commonPrefix(before, after).length();
    String skipped = equal == 0 ? "" : "(" + equal + " equal characters) ";
    return field
        .setBefore(skipped + cut(before.substring(equal)))
        .setAfter(skipped + cut(after.substring(equal)))
        .build();
  }

  private String without(Set<String> common) {
    List<String> own = texts.stream().filter(text -> !common.contains(text)).toList();
    return (own.isEmpty() ? "(" : cut(String.join(", ", own)) + " (and ")
        + common.size()
        + " that stay)";
  }

  /** Returns a text, or its beginning and the number of missing characters. */
  static String cut(String text) {
    String start = StoredTexts.shortened(text, CHARS_MAX);
    int missing = text.length() - Strings.commonPrefix(text, start).length();
    return missing == 0 ? text : start + " (" + missing + " more characters)";
  }
}
