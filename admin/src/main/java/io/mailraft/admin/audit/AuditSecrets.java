package io.mailraft.admin.audit;

import com.google.common.base.CharMatcher;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.mailraft.api.admin.AuditEntry;
import io.mailraft.config.value.HttpUrls;
import io.mailraft.security.account.ApiKey;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Removal of secrets from the texts of the audit log. */
final class AuditSecrets {
  private static final String AFTER_SCHEME = "://";
  private static final String SCHEME = "x";
  private static final CharMatcher URL_END = CharMatcher.whitespace().or(CharMatcher.is('"'));

  private static final String INVALID = "the document is invalid";

  /** Beginnings of errors whose first line quotes no document. */
  private static final List<String> HARMLESS_STARTS =
      List.of("nothing was changed", "the result is unknown", "refused: the role", INVALID);

  /** Position of a problem, as in {@code cluster.yaml:12: zones.bulk.rate: ...}. */
  private static final Pattern LINE = Pattern.compile("(?m)^[^:\\n]*:(\\d{1,7}):");

  private static final int LINES_MAX = 10;

  private AuditSecrets() {}

  /** Returns a text with only the ids of API keys, and only the servers of URLs. */
  static String hidden(String text) {
    StringBuilder result = new StringBuilder();
    int done = 0;
    for (int at = text.indexOf(AFTER_SCHEME); at >= 0; at = text.indexOf(AFTER_SCHEME, done)) {
      int found = URL_END.indexIn(text, at);
      int end = found < 0 ? text.length() : found;
      String url = HttpUrls.withoutCredentials(SCHEME + text.substring(at, end));
      result.append(text, done, at).append(url, SCHEME.length(), url.length());
      done = end;
    }
    return ApiKey.masked(result.append(text, done, text.length()).toString());
  }

  /**
   * Returns a stored entry for its readers. Older releases store the text of a cluster document,
   * and a key that was given in place of its id.
   */
  static AuditEntry ofStored(AuditEntry.Builder entry) {
    if (entry.getAction().equals(AuditedChange.APPLY_DOCUMENT)) {
      entry.setError(ofDocumentError(entry.getError()));
      if (entry.getDetail().startsWith("{\"yaml\":")) {
        entry.clearDetail();
      }
    }
    return entry
        .setTarget(ApiKey.masked(entry.getTarget()))
        .setDetail(ApiKey.masked(entry.getDetail()))
        .build();
  }

  /**
   * Returns why a cluster document was not applied, without the values and lines of documents that
   * the error quotes. Returns its own results unchanged.
   */
  static String ofDocumentError(String error) {
    String first = error.lines().findFirst().orElse("");
    if (error.isEmpty() || HARMLESS_STARTS.stream().anyMatch(first::startsWith)) {
      return first;
    }
    Set<String> lines = new LinkedHashSet<>();
    Matcher line = LINE.matcher(error);
    while (lines.size() < LINES_MAX && line.find()) {
      lines.add(line.group(1));
    }
    return lines.isEmpty()
        ? "the document was refused"
        : INVALID + "; see line " + String.join(", ", lines);
  }
}
