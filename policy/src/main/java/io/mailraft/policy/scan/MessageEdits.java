package io.mailraft.policy.scan;

import io.mailraft.config.address.MailAddress;
import io.mailraft.plugin.Content;
import io.mailraft.plugin.HeaderSection.Field;
import io.mailraft.plugin.Message;
import io.mailraft.runtime.text.AsciiCase;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Changes of a message that a scanner requests. The message stays the same until {@link #apply} is
 * called.
 */
final class MessageEdits {
  /** Growth of a body beyond its double size. */
  private static final long BODY_GROWTH_MAX = 16 << 20;

  /** Limit of changes of header fields, each of which can move all fields. */
  private static final int HEADER_CHANGES_MAX = 2_000;

  private final Message message;
  private final Content content;
  private final List<Slot> fields = new ArrayList<>();

  /** Fields by their name in lower case, in the order of the header section. */
  private final Map<String, List<Slot>> byName = new HashMap<>();

  private boolean headersChanged;
  private int headerChanges;
  private Optional<String> sender = Optional.empty();
  private final Set<String> added = new LinkedHashSet<>();
  private final Set<String> removed = new LinkedHashSet<>();
  private Optional<OutputStream> body = Optional.empty();
  private long bodyBytes;

  /** Place of a field in the header section. Slots are compared by identity. */
  private static final class Slot {
    final List<Slot> sameName;
    Field field;

    Slot(List<Slot> sameName, Field field) {
      this.sameName = sameName;
      this.field = field;
    }
  }

  MessageEdits(Message message, Content content) {
    this.message = message;
    this.content = content;
    message.headers().fields().forEach(field -> insert(fields.size(), field));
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
    insert(Math.clamp(index, 0, fields.size()), new Field(name, value.strip()));
    headersChanged = true;
  }

  @SuppressWarnings("ReferenceEquality") // There is one list for each name.
  private void insert(int index, Field field) {
    List<Slot> sameName = named(field.name());
    int place = sameName.size();
    for (int i = index; place > 0 && i < fields.size(); i++) {
      place -= fields.get(i).sameName == sameName ? 1 : 0;
    }
    Slot slot = new Slot(sameName, field);
    sameName.add(place, slot);
    fields.add(index, slot);
  }

  private List<Slot> named(String name) {
    return byName.computeIfAbsent(AsciiCase.lower(name), _ -> new ArrayList<>(1));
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
    Optional<Slot> slot = find(number, name);
    if (slot.isEmpty()) {
      addHeader(name, value);
    } else {
      countHeaderChange();
      slot.get().field = new Field(name, value.strip());
      headersChanged = true;
    }
  }

  /** Replaces the first field with a name, and removes the others. Adds it if there is none. */
  void setHeader(String name, String value) {
    replaceHeader(1, name, value);
    List<Slot> sameName = named(name);
    remove(sameName.subList(1, sameName.size()));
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
      remove(named(name));
    } else {
      find(number, name)
          .ifPresent(slot -> {
            slot.sameName.remove(slot);
            headersChanged |= fields.remove(slot);
          });
    }
  }

  /** Removes the fields of a part of a list in {@link #byName}, and empties this part. */
  private void remove(List<Slot> slots) {
    if (!slots.isEmpty()) {
      headersChanged |= fields.removeAll(new HashSet<>(slots));
      slots.clear();
    }
  }

  private Optional<Slot> find(int number, String name) {
    List<Slot> sameName = named(name);
    int place = number < 0 ? sameName.size() + number : number - 1;
    return place >= 0 && place < sameName.size()
        ? Optional.of(sameName.get(place))
        : Optional.empty();
  }

  /** Replaces the sender, written as a path with or without brackets. */
  void changeSender(String path) throws IOException {
    sender = Optional.of(address(path));
  }

  /** Adds a recipient, written as a path with or without brackets. */
  void addRecipient(String path) throws IOException {
    removed.remove(address(path));
    added.add(written(path));
  }

  /** Removes a recipient, written as a path with or without brackets. */
  void removeRecipient(String path) throws IOException {
    removed.add(address(path));
    // An addition in another spelling stays, because scanners replace a recipient in this way.
    added.remove(written(path));
  }

  private static String written(String path) {
    return path.startsWith("<") && path.endsWith(">") ? path.substring(1, path.length() - 1) : path;
  }

  private static String address(String path) throws IOException {
    if (path.isEmpty() || path.equals("<>")) {
      return "";
    }
    return MailAddress.of(path)
        .orElseThrow(() -> new IOException("the scanner returned an invalid address: " + path))
        .text();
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
      message.headers().replace(fields.stream().map(slot -> slot.field).toList());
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
