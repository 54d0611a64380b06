package io.mailraft.ingress.compose;

import com.fasterxml.jackson.core.JsonToken;
import com.google.common.base.Splitter;
import io.mailraft.http.json.JsonReader;
import io.mailraft.mail.InputException;
import io.mailraft.mail.smtp.DsnOptions;
import io.mailraft.mail.smtp.Xtext;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Reader of Nodemailer's message option {@code dsn}: an object with {@code id}, {@code return},
 * {@code notify} and {@code recipient}.
 */
final class DsnOptionsReader {
  private static final int WORD_CHARS_MAX = 500;

  private DsnOptionsReader() {}

  static DsnOptions read(JsonReader reader) throws IOException {
    if (reader.isAbsent()) {
      return DsnOptions.NONE;
    }
    if (reader.token() != JsonToken.START_OBJECT) {
      throw reader.invalid("must be an object such as {\"notify\": [\"failure\", \"delay\"]}");
    }
    String returned = "";
    String envelopeId = "";
    String conditions = "";
    String recipient = "";
    while (reader.next() != JsonToken.END_OBJECT) {
      String field = reader.name();
      reader.next();
      if (reader.isAbsent()) {
        continue;
      }
      switch (field) {
        case "return", "ret" -> returned = returned(reader);
        case "id", "envid" ->
            envelopeId =
                valid(
                    reader,
                    DsnOptions.envelopeId(Xtext.encode(reader.scalar(WORD_CHARS_MAX))),
                    "must have 1 to 100 characters");
        case "notify" -> conditions = conditions(reader);
        case "recipient", "orcpt" -> recipient = recipient(reader);
        default ->
            throw reader.invalid("unknown field; dsn has the fields id, return, notify, recipient");
      }
    }
    return new DsnOptions(returned, envelopeId, conditions, recipient);
  }

  private static String valid(JsonReader reader, Optional<String> value, String problem)
      throws InputException {
    return value.orElseThrow(() -> reader.invalid(problem));
  }

  private static String returned(JsonReader reader) throws IOException {
    String value =
        switch (reader.scalar(WORD_CHARS_MAX).toLowerCase(Locale.ROOT)) {
          case "headers", "hdrs" -> "HDRS";
          case "full", "body" -> "FULL";
          default -> "";
        };
    return valid(reader, DsnOptions.returned(value), "must be headers or full");
  }

  private static String conditions(JsonReader reader) throws IOException {
    List<String> conditions = new ArrayList<>();
    if (reader.token() == JsonToken.START_ARRAY) {
      while (reader.next() != JsonToken.END_ARRAY) {
        conditions.add(reader.scalar(WORD_CHARS_MAX).strip());
      }
    } else {
      for (String condition : Splitter.on(',').split(reader.scalar(WORD_CHARS_MAX))) {
        conditions.add(condition.strip());
      }
    }
    return valid(
        reader,
        DsnOptions.conditions(String.join(",", conditions)),
        "must be never, or a list of success, failure and delay");
  }

  /** Reads an address. The type rfc822 or utf-8 can be omitted. */
  private static String recipient(JsonReader reader) throws IOException {
    String value = reader.scalar(WORD_CHARS_MAX).strip();
    int semicolon = value.indexOf(';');
    String address = value.substring(semicolon + 1).strip();
    boolean ascii = address.chars().allMatch(c -> c < 0x80);
    String byDefault = ascii ? "rfc822" : "utf-8";
    return valid(
        reader,
        DsnOptions.originalRecipient(
            (semicolon < 0 ? byDefault : value.substring(0, semicolon))
                + ";"
                // RFC 6533 3 has another encoding for these characters.
                + (ascii
                    ? Xtext.encode(address)
                    : address.replace("+", "\\x{2B}").replace("=", "\\x{3D}"))),
        "must be an address such as ann@example.com");
  }
}
