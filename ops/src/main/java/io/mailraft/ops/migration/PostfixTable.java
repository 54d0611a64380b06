package io.mailraft.ops.migration;

import io.mailraft.ops.migration.PostfixSettings.Line;
import io.mailraft.ops.migration.PostfixSettings.Value;
import io.mailraft.runtime.text.AsciiCase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Entries of the lookup tables of one parameter (postmap(1)). Of equal keys the first one counts.
 * Each type of table and kind of key needs an entry in {@link PostfixConversions}.
 */
final class PostfixTable {
  /** Line of a table of expressions that has one result for all keys. */
  private static final Pattern CATCH_ALL =
      Pattern.compile("/(?:\\^?\\.[*+]\\$?|\\^?\\(\\.[*+]\\)\\$?|\\.|\\^)/\\s+([^$]+)");

  private static final String HOST = "[a-z0-9_-]+(\\.[a-z0-9_-]+)*";

  /** Form of a key, or of an address in a result. */
  enum Kind {
    ADDRESS("[a-z0-9._=+'-]+@" + HOST),
    DOMAIN("@" + HOST),
    NAME(HOST),
    SUBDOMAINS("\\." + HOST),
    NEXT_HOP("\\[[^]]+](:\\w+)?|" + HOST + ":\\w+"),
    NULL_SENDER("<>"),
    STAR("\\*"),
    /** The table has one result for everything. */
    ANY(""),
    OTHER(".*");

    @SuppressWarnings("ImmutableEnumChecker") // Patterns are immutable.
    private final Pattern form;

    Kind(String form) {
      this.form = Pattern.compile(form, Pattern.CASE_INSENSITIVE);
    }

    static Kind of(String key) {
      for (Kind kind : values()) {
        if (kind.form.matcher(key).matches()) {
          return kind;
        }
      }
      return OTHER;
    }
  }

  /**
   * Entry of a table.
   *
   * @param key in lower case; empty for {@link Kind#ANY}
   * @param value result, which can be a password
   */
  record Entry(String key, Value value) {
    Kind kind() {
      return Kind.of(key);
    }

    String text() {
      return value.text();
    }

    /** Notes that the entry is not converted, and that this can allow more mail than before. */
    void blocks(String reason) {
      value.blocks(key.isEmpty() ? reason : key + ": " + reason);
    }

    void differs(String reason) {
      value.differs(key.isEmpty() ? reason : key + ": " + reason);
    }
  }

  private final PostfixSettings postfix;
  private final Value parameter;
  private final String family;
  private final Map<String, Entry> entries = new LinkedHashMap<>();

  PostfixTable(PostfixSettings postfix, Value parameter) throws IOException {
    this(postfix, parameter, parameter.name());
  }

  /**
   * Reads the tables of a parameter, and notes all that it leaves out.
   *
   * @param family name under which {@link PostfixConversions} has the kinds of keys
   */
  PostfixTable(PostfixSettings postfix, Value parameter, String family) throws IOException {
    this.postfix = postfix;
    this.parameter = parameter;
    this.family = family;
    for (String table : parameter.words()) {
      // Postfix never asks the tables after one that has a result for everything.
      if (!entries.containsKey("")) {
        read(table);
      }
    }
    Entry any = entries.get("");
    if (any != null && !family.equals("smtp_sasl_password_maps")) {
      // Postfix asks all tables for the whole address before it tries a part.
      for (Entry entry : List.copyOf(entries.values())) {
        if (entry.kind() != Kind.ANY && entry.kind() != Kind.ADDRESS) {
          entry.differs("Postfix never uses this entry, because a later table matches first");
          entries.remove(entry.key());
        }
      }
    }
  }

  private void read(String table) throws IOException {
    String[] parts = table.split(":", 2);
    String type = parts[0];
    if (parts.length < 2 || !postfix.converts("table " + type)) {
      parameter.blocks(
          (parts.length < 2 ? "a table without a type" : "a table of the type " + type)
              + " is not converted; write rules by hand, or use a hook");
      return;
    }
    String name = parts[1];
    switch (type) {
      case "static" -> add("", parameter.line(), PostfixSettings.withoutBraces(name));
      case "inline" -> {
        for (String pair : PostfixSettings.words(PostfixSettings.withoutBraces(name))) {
          add(PostfixSettings.withoutBraces(pair).split("=", 2), parameter.line());
        }
      }
      case "regexp", "pcre" -> {
        for (Value line : lines(postfix, parameter, name)) {
          Matcher all = CATCH_ALL.matcher(line.text());
          if (!all.matches()) {
            line.blocks("expressions are not converted, from this line on; write rules by hand");
          } else {
            add("", line.line(), all.group(1));
          }
          return;
        }
      }
      default -> {
        for (Value line : lines(postfix, parameter, name)) {
          add(line.text().split("\\s+", 2), line.line());
        }
        checkIndex(type, name);
      }
    }
  }

  /** Postfix reads the index, which lacks the changes of the text since the last postmap. */
  private void checkIndex(String type, String name) throws IOException {
    Path text = postfix.file(name);
    Path index = postfix.file(name + (type.matches("hash|btree") ? ".db" : "." + type));
    if (Files.exists(text)
        && Files.exists(index)
        && Files.getLastModifiedTime(text)
            .toInstant()
            .isAfter(Files.getLastModifiedTime(index).toInstant().plusSeconds(60))) {
      parameter.blocks(
          text + " is newer than its index, so Postfix can use other entries; run postmap");
    }
  }

  /** Returns the lines of a file that a parameter names, or of a table in braces. */
  static List<Value> lines(PostfixSettings postfix, Value parameter, String name)
      throws IOException {
    List<Value> lines = new ArrayList<>();
    if (name.startsWith("{")) {
      for (String word : PostfixSettings.words(PostfixSettings.withoutBraces(name))) {
        lines.add(parameter.part(parameter.line(), PostfixSettings.withoutBraces(word)));
      }
      return lines;
    }
    Path file = postfix.file(name);
    if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
      parameter.blocks(file + " cannot be read; copy it, or run the import as root");
      return lines;
    }
    for (Line line : PostfixSettings.lines(file)) {
      lines.add(parameter.part(file.getFileName() + ":" + line.number(), line.text()));
    }
    return lines;
  }

  private void add(String[] pair, String line) {
    if (pair.length < 2 || pair[0].isBlank()) {
      parameter.part(line, "").blocks("an entry lacks its key or its result");
    } else {
      add(AsciiCase.lower(pair[0].strip()), line, pair[1]);
    }
  }

  private void add(String key, String line, String text) {
    Entry entry = new Entry(key, parameter.part(line, text.strip()));
    if (postfix.converts(family + " key " + entry.kind())) {
      entries.putIfAbsent(key, entry);
    } else if (entry.kind() == Kind.OTHER && family.equals("smtp_sasl_password_maps")) {
      // Such a key can be a misplaced password.
      entry.value().blocks("a key of this form is not converted");
    } else {
      entry.blocks(
          key.isEmpty()
              ? "one result for all keys is not converted"
              : "a key of this form is not converted");
    }
  }

  Collection<Entry> entries() {
    return entries.values();
  }

  /** Returns the result of one query. */
  Optional<Entry> get(String key) {
    return Optional.ofNullable(entries.get(AsciiCase.lower(key)))
        .or(() -> Optional.ofNullable(entries.get("")));
  }

  /**
   * Returns the entry for a sender: of its address, the address without an extension, or its
   * domain.
   *
   * @param sender address, {@code @DOMAIN} or {@code <>}
   */
  Optional<Entry> ofSender(String sender) {
    if (sender.startsWith("@") && entries.containsKey("")) {
      return get("");
    }
    boolean hasExtensions = postfix.peek("recipient_delimiter").text().equals("+");
    return get(sender)
        .or(() -> get(hasExtensions ? sender.replaceFirst("\\+[^@]*@", "@") : sender))
        .or(() -> get(sender.substring(Math.max(0, sender.lastIndexOf('@')))))
        .filter(entry ->
            !entry.text().equalsIgnoreCase("dunno") || !postfix.converts(family + "=dunno"));
  }
}
