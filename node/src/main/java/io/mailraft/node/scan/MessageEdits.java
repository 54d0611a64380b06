package io.mailraft.node.scan;

import io.mailraft.node.mime.SmtpPath;
import io.mailraft.plugin.Content;
import io.mailraft.plugin.HeaderSection.Field;
import io.mailraft.plugin.Message;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Changes of a message that a scanner requests. The message stays the same until {@link #apply} is
 * called.
 */
final class MessageEdits {
  /** Growth of a body beyond its double size. */
  private static final long BODY_GROWTH_MAX = 16 << 20;

  /** Limit of changes of header fields, each of which can visit all fields. */
  private static final int HEADER_CHANGES_MAX = 2_000;

  private final Message message;
  private final Content content;
  private final List<Field> fields;
  private boolean headersChanged;
  private int headerChanges;
  private Optional<String> sender = Optional.empty();
  private final Set<String> added = new LinkedHashSet<>();
  private final Set<String> removed = new LinkedHashSet<>();
  private Optional<OutputStream> body = Optional.empty();
  private long bodyBytes;

  MessageEdits(Message message, Content content) {
    this.message = message;
    this.content = content;
    this.fields = new ArrayList<>(message.headers().fields());
  }

  /** Adds a field at the end of the header section. */
  void addHeader(String name, String value) {
    insertHeader(fields.size(), name, value);
  }

  /**
   * Inserts a field.
   *
   * @param index place in the header section; the first is 0, and larger numbers than the size mean
   *     the end
   */
  void insertHeader(int index, String name, String value) {
    countHeaderChange();
    fields.add(Math.clamp(index, 0, fields.size()), new Field(name, value.strip()));
    headersChanged = true;
  }

  /**
   * Inserts a field before the last ones.
   *
   * @param following number of fields after the new one
   */
  void insertHeaderFromEnd(int following, String name, String value) {
    insertHeader(fields.size() - following, name, value);
  }

  /**
   * Replaces the value of a field. Adds the field if there is none at this place.
   *
   * @param number place among the fields with this name; the first is 1
   */
  void replaceHeader(int number, String name, String value) {
    int index = index(number, name);
    if (index < 0) {
      addHeader(name, value);
    } else {
      countHeaderChange();
      fields.set(index, new Field(fields.get(index).name(), value.strip()));
      headersChanged = true;
    }
  }

  /** Replaces the first field with a name, and removes the others. Adds it if there is none. */
  void setHeader(String name, String value) {
    replaceHeader(1, name, value);
    while (index(2, name) >= 0) {
      removeHeader(2, name);
    }
  }

  /**
   * Removes a field, if there is one at this place.
   *
   * @param number place among the fields with this name; the first is 1, the last is -1, and 0
   *     means all
   */
  void removeHeader(int number, String name) {
    countHeaderChange();
    if (number == 0) {
      headersChanged |= fields.removeIf(field -> field.name().equalsIgnoreCase(name));
      return;
    }
    int index = index(number, name);
    if (index >= 0) {
      fields.remove(index);
      headersChanged = true;
    }
  }

  private int index(int number, String name) {
    int step = number < 0 ? -1 : 1;
    int left = Math.abs(number);
    for (int i = number < 0 ? fields.size() - 1 : 0; i >= 0 && i < fields.size(); i += step) {
      if (fields.get(i).name().equalsIgnoreCase(name) && --left == 0) {
        return i;
      }
    }
    return -1;
  }

  /** Replaces the sender, written as a path with or without brackets. */
  void changeSender(String path) throws IOException {
    sender = Optional.of(address(path));
  }

  /** Adds a recipient, written as a path with or without brackets. */
  void addRecipient(String path) throws IOException {
    String address = address(path);
    removed.remove(address);
    added.add(address);
  }

  /** Removes a recipient, written as a path with or without brackets. */
  void removeRecipient(String path) throws IOException {
    String address = address(path);
    added.remove(address);
    removed.add(address);
  }

  private static String address(String path) throws IOException {
    String bracketed = path.startsWith("<") ? path : "<" + path + ">";
    return SmtpPath.parse(bracketed, 0)
        .filter(parsed -> parsed.hasDomain() && parsed.end() == bracketed.length())
        .orElseThrow(() -> new IOException("the scanner returned an invalid address: " + path))
        .address();
  }

  /** Adds the next part of a new body. */
  void replaceBody(byte[] part) throws IOException {
    if (body.isEmpty()) {
      body = Optional.of(content.replaceBody());
    }
    bodyBytes += part.length;
    if (bodyBytes > 2 * content.bodyBytes() + BODY_GROWTH_MAX) {
      throw new IOException("the scanner returned a body of more than " + bodyBytes + " bytes");
    }
    body.get().write(part);
  }

  /** Returns whether no recipient is left. */
  boolean removesAllRecipients() {
    return added.isEmpty() && removed.containsAll(message.recipients());
  }

  /** Returns what changes, for logs; empty if nothing does. */
  List<String> summary() {
    List<String> summary = new ArrayList<>();
    sender.ifPresent(address -> summary.add("sender <" + address + ">"));
    added.forEach(address -> summary.add("new recipient " + address));
    removed.forEach(address -> summary.add("without recipient " + address));
    if (headersChanged) {
      summary.add("header section");
    }
    body.ifPresent(_ -> summary.add("body"));
    return summary;
  }

  /**
   * Changes the message.
   *
   * @throws IllegalArgumentException if a change is invalid
   */
  void apply() throws IOException {
    sender.ifPresent(message::setSender);
    applyRecipients();
    if (headersChanged) {
      message.headers().replace(fields);
    }
    if (body.isPresent()) {
      body.get().close();
    }
  }

  /**
   * Removes recipients before others are added. A scanner can remove an address and add it in
   * another spelling, which would otherwise be a duplicate.
   */
  private void applyRecipients() {
    Deque<String> additions = new ArrayDeque<>(added);
    List<String> before = message.recipients();
    int left = before.size();
    for (String recipient : before) {
      if (removed.contains(recipient)) {
        if (left > 1) {
          message.removeRecipient(recipient);
          left--;
        } else {
          // A message always has a recipient.
          message.replaceRecipient(recipient, additions.remove());
        }
      }
    }
    additions.forEach(message::addRecipient);
  }

  private void countHeaderChange() {
    if (++headerChanges > HEADER_CHANGES_MAX) {
      throw new IllegalArgumentException(
          "the scanner returned more than " + HEADER_CHANGES_MAX + " changes of header fields");
    }
  }
}
