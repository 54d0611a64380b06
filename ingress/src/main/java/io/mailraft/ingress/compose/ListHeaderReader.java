package io.mailraft.ingress.compose;

import com.fasterxml.jackson.core.JsonToken;
import com.google.common.base.Splitter;
import com.google.re2j.Pattern;
import io.mailraft.http.json.JsonReader;
import io.mailraft.mail.InputException;
import io.mailraft.mail.header.HeaderField;
import io.mailraft.mail.syntax.HeaderEncoder;
import io.mailraft.runtime.text.TextForm;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Reader of {@code list}, the header fields of mailing lists (RFC 2369, RFC 2919). Each key, such
 * as {@code help} or {@code unsubscribe}, has a URL, an object {@code {"url": ..., "comment":
 * ...}}, or a list. The elements of a list, which can be lists themselves, become the values of one
 * field, because RFC 2369, section 2, allows each field only once.
 */
final class ListHeaderReader {
  private static final int HEADERS_MAX = 100;
  private static final int URL_CHARS_MAX = 900;
  private static final int COMMENT_CHARS_MAX = 500;
  private static final Pattern NAME = Pattern.compile("[A-Za-z][A-Za-z-]{0,40}");
  private static final TextForm URL = TextForm.of("!-;=?-~", 1, URL_CHARS_MAX);
  private static final Pattern SCHEME = Pattern.compile("(?i)(https?|mailto|ftp):");
  private static final Pattern ANY_SCHEME = Pattern.compile("^[a-zA-Z]+:(//)?");

  private final JsonReader reader;
  private final List<HeaderField> fields = new ArrayList<>();

  private ListHeaderReader(JsonReader reader) {
    this.reader = reader;
  }

  /** Reads the current value. */
  static List<HeaderField> read(JsonReader reader) throws IOException {
    ListHeaderReader headerReader = new ListHeaderReader(reader);
    if (!reader.isAbsent()) {
      headerReader.headers();
    }
    return headerReader.fields;
  }

  private void headers() throws IOException {
    if (reader.token() != JsonToken.START_OBJECT) {
      throw reader.invalid("must be an object such as {\"help\": \"help@example.com\"}");
    }
    while (reader.next() != JsonToken.END_OBJECT) {
      String key = reader.name().strip();
      if (!NAME.matcher(key).matches()) {
        throw reader.invalid("is not the name of a List- header such as help or unsubscribe");
      }
      String name = "List-" + capitalize(key);
      reader.next();
      header(name);
    }
  }

  private static String capitalize(String key) {
    if (key.equalsIgnoreCase("id")) {
      return "ID";
    }
    StringBuilder name = new StringBuilder();
    for (String word : Splitter.on('-').split(key.toLowerCase(Locale.ROOT))) {
      name.append(name.isEmpty() ? "" : "-");
      if (!word.isEmpty()) {
        name.append(Character.toUpperCase(word.charAt(0))).append(word.substring(1));
      }
    }
    return name.toString();
  }

  /** Reads one header field: a URL or a list of them. */
  private void header(String name) throws IOException {
    String path = reader.path();
    List<String> values = new ArrayList<>();
    if (reader.token() == JsonToken.START_ARRAY) {
      while (reader.next() != JsonToken.END_ARRAY) {
        addValues(name, values);
      }
    } else {
      addValues(name, values);
    }
    if (fields.size() == HEADERS_MAX) {
      throw InputException.field(
          path, "the message has more than " + HEADERS_MAX + " List- headers");
    }
    if (!values.isEmpty()) {
      fields.add(HeaderField.of(path, name, String.join(", ", values), true));
    }
  }

  private void addValues(String name, List<String> values) throws IOException {
    if (reader.token() == JsonToken.START_ARRAY) {
      while (reader.next() != JsonToken.END_ARRAY) {
        headerValue(name).ifPresent(values::add);
      }
    } else {
      headerValue(name).ifPresent(values::add);
    }
  }

  private Optional<String> headerValue(String name) throws IOException {
    if (reader.isAbsent()) {
      return Optional.empty();
    }
    if (reader.token() == JsonToken.VALUE_STRING) {
      return Optional.of(value(name, url(), ""));
    }
    if (reader.token() != JsonToken.START_OBJECT) {
      throw reader.invalid("must be a URL, or an object with url and comment");
    }
    String path = reader.path();
    String url = "";
    String comment = "";
    while (reader.next() != JsonToken.END_OBJECT) {
      String field = reader.name();
      reader.next();
      switch (field) {
        case "url" -> url = url();
        case "comment" -> {
          String given = reader.isAbsent() ? "" : reader.text().string(COMMENT_CHARS_MAX);
          comment = HeaderEncoder.text(reader.path(), given, COMMENT_CHARS_MAX);
        }
        default ->
            throw reader.invalid("unknown field; a List- header has the fields url and comment");
      }
    }
    if (url.isEmpty()) {
      throw InputException.field(path, "the field url is missing");
    }
    return Optional.of(value(name, url, comment));
  }

  private String url() throws IOException {
    String url = reader.text().string(URL_CHARS_MAX).strip();
    if (!URL.matches(url)) {
      throw reader.invalid(
          InputException.quoted(url)
              + " is not a URL; use visible ASCII characters without < and >");
    }
    return url;
  }

  private static String value(String name, String url, String comment) {
    boolean id = name.equals("List-ID");
    String target =
        id
            ? "<" + ANY_SCHEME.matcher(url).replaceFirst("") + ">"
            : SCHEME.matcher(url).lookingAt()
                ? "<" + url + ">"
                : (url.indexOf('@') > 0 ? "<mailto:" : "<http://") + url + ">";
    if (comment.isEmpty()) {
      return target;
    }
    if (id) {
      return HeaderEncoder.phrase(comment) + " " + target;
    }
    boolean plain = HeaderEncoder.isAscii(comment) && !comment.contains("=?");
    return target
        + " ("
        + (plain
            ? comment.replace("\\", "\\\\").replace("(", "\\(").replace(")", "\\)")
            : HeaderEncoder.phrase(comment))
        + ")";
  }
}
