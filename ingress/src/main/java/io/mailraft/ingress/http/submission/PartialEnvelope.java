package io.mailraft.ingress.http.submission;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import io.mailraft.mail.InputException;
import io.mailraft.mail.address.AddressList;
import io.mailraft.mail.address.Mailbox;
import io.mailraft.mail.header.HeaderFields;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Addresses in the beginning of a message that was refused before its envelope was known. The
 * beginning can be invalid, and can end anywhere.
 *
 * @param sender first sender; empty if there is none
 */
public record PartialEnvelope(String sender, List<String> recipients) {
  /** Length of the beginning that is searched. */
  static final int START_BYTES = 8 << 10;

  private static final List<String> RECIPIENT_FIELDS = List.of("to", "cc", "bcc");

  /** Jackson's tables of names would keep the names of clients. */
  private static final JsonFactory JSON =
      new JsonFactoryBuilder()
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
          .build();

  public PartialEnvelope {
    recipients = recipients.stream().distinct().toList();
  }

  /** Returns the addresses in the fields from, to, cc and bcc of a message or a batch in JSON. */
  public static PartialEnvelope ofJson(byte[] start) {
    Stream.Builder<String> senders = Stream.builder();
    Stream.Builder<String> recipients = Stream.builder();
    try (JsonParser parser = JSON.createParser(new String(start, StandardCharsets.UTF_8))) {
      for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
        String field = token == JsonToken.VALUE_STRING ? field(parser.getParsingContext()) : "";
        if (field.equals("from")) {
          senders.add(parser.getText());
        } else if (RECIPIENT_FIELDS.contains(field)) {
          recipients.add(parser.getText());
        }
      }
    } catch (IOException e) {
      // The addresses before the fault, or before the end of the beginning, are the result.
    }
    return of(senders.build(), recipients.build());
  }

  /** Returns the field of a string, which can be in a list, and in an object as its address. */
  private static String field(JsonStreamContext ofString) {
    JsonStreamContext context =
        Objects.equals(ofString.getCurrentName(), "address") ? ofString.getParent() : ofString;
    String name = (context.inArray() ? context.getParent() : context).getCurrentName();
    return name == null ? "" : name;
  }

  /**
   * Returns the addresses of a raw message.
   *
   * @param from query parameter that replaces the field From
   * @param to query parameters that replace the fields To, Cc and Bcc
   */
  static PartialEnvelope ofRaw(Optional<String> from, List<String> to, byte[] start) {
    HeaderFields fields = HeaderFields.parse(start);
    return of(
        Stream.concat(from.stream(), fields.values("from").stream()).limit(1),
        to.isEmpty()
            ? RECIPIENT_FIELDS.stream().flatMap(name -> fields.values(name).stream())
            : to.stream());
  }

  static PartialEnvelope of(Stream<String> senders, Stream<String> recipients) {
    return new PartialEnvelope(
        senders.flatMap(PartialEnvelope::addresses).findFirst().orElse(""),
        recipients.flatMap(PartialEnvelope::addresses).toList());
  }

  /** Returns the addresses of a list; the text itself if it is invalid. */
  private static Stream<String> addresses(String list) {
    try {
      return AddressList.parse("the list", list).stream()
          .flatMap(named -> named.mailboxes().stream())
          .map(Mailbox::address);
    } catch (InputException e) {
      return Stream.of(list);
    }
  }
}
