package io.mailraft.ingress.compose;

import com.fasterxml.jackson.core.JsonToken;
import io.mailraft.http.json.JsonReader;
import io.mailraft.mail.InputException;
import io.mailraft.mail.address.AddressLimit;
import io.mailraft.mail.address.AddressList;
import io.mailraft.mail.address.Mailbox;
import io.mailraft.mail.address.NamedAddress;
import io.mailraft.mail.syntax.HeaderEncoder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Reader of addresses from JSON: a string that is an address list, {@code {"name": ..., "address":
 * ...}}, or a list of both.
 */
final class AddressReader {
  static final int LIST_CHARS_MAX = 4 << 20;
  private static final int FIELD_CHARS_MAX = 1_000;

  private final JsonReader reader;
  private final AddressLimit limit;
  private final boolean hasRecipients;
  private final List<NamedAddress> result = new ArrayList<>();

  private AddressReader(JsonReader reader, AddressLimit limit, boolean hasRecipients) {
    this.hasRecipients = hasRecipients;
    this.reader = reader;
    this.limit = limit;
  }

  /** Reads the current value. */
  static List<NamedAddress> read(JsonReader reader, AddressLimit limit) throws IOException {
    return new AddressReader(reader, limit, false).read();
  }

  /** Reads the current value, whose addresses get the mail. */
  static List<NamedAddress> recipients(JsonReader reader, AddressLimit limit) throws IOException {
    return new AddressReader(reader, limit, true).read();
  }

  private List<NamedAddress> read() throws IOException {
    value(0);
    return result;
  }

  private void value(int depth) throws IOException {
    if (reader.isAbsent()) {
      return;
    }
    switch (reader.token()) {
      case VALUE_STRING ->
          result.addAll(
              AddressList.parse(
                  reader.path(), reader.text().string(LIST_CHARS_MAX), limit, hasRecipients));
      case START_OBJECT -> object();
      case START_ARRAY -> {
        if (depth > 1) {
          throw reader.invalid("nested lists are not allowed");
        }
        while (reader.next() != JsonToken.END_ARRAY) {
          value(depth + 1);
        }
      }
      default ->
          throw reader.invalid(
              "must be an address: a string, or {\"name\": ..., \"address\": ...}");
    }
  }

  private void object() throws IOException {
    String path = reader.path();
    String name = "";
    String address = "";
    while (reader.next() != JsonToken.END_OBJECT) {
      String field = reader.name();
      reader.next();
      switch (field) {
        case "name" -> {
          name = HeaderEncoder.text(reader.path(), string(), FIELD_CHARS_MAX);
        }
        case "address" -> {
          address = string();
          // Checked here so that an error names the path of this field.
          Mailbox.of(reader.path(), "", address.strip());
        }
        default ->
            throw reader.invalid("unknown field; an address has the fields name and address");
      }
    }
    if (address.isEmpty()) {
      throw InputException.field(path, "has no address");
    }
    limit.count(path);
    result.add(Mailbox.of(path, name, address.strip()));
  }

  private String string() throws IOException {
    return reader.isAbsent() ? "" : reader.text().string(FIELD_CHARS_MAX);
  }
}
