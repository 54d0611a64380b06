package io.mailraft.ingress.http.mailgun;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import io.mailraft.config.value.AsciiCase;
import io.mailraft.ingress.compose.MessageDraft;
import io.mailraft.ingress.compose.MessageDraftBuilder;
import io.mailraft.ingress.compose.MessageDraftBuilder.AddressField;
import io.mailraft.ingress.compose.MessageDraftBuilder.TextType;
import io.mailraft.ingress.compose.content.FieldValue;
import io.mailraft.ingress.compose.content.PartContent;
import io.mailraft.ingress.http.form.FormField;
import io.mailraft.ingress.submission.OptionsBuilder;
import io.mailraft.ingress.submission.SubmissionOptions;
import io.mailraft.mail.InputException;
import io.mailraft.mail.header.HeaderField;
import io.mailraft.mail.header.ProviderField;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.runtime.task.Turn;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** The fields of a request that sends mail. Immutable, so the messages of a batch can share it. */
final class MessageForm {
  static final String TO = "to";
  static final String VARIABLES = "recipient-variables";

  private static final Set<String> FILES = Set.of("attachment", "inline", "message");
  private static final List<String> SINGLE =
      List.of("subject", "text", "html", "amp-html", VARIABLES);

  /** Work for a small field, as the length of a text that causes the same work. */
  private static final int FIELD_COST_BYTES = 1 << 10;

  /** Header fields that decide about the event of a recipient who gets no mail. */
  private static final Set<ProviderField> SUMMARIZED =
      Set.of(ProviderField.TAG, ProviderField.VARIABLES, ProviderField.TEST_MODE);

  private static final CharMatcher DIGIT = CharMatcher.inRange('0', '9');

  private final List<Field> fields = new ArrayList<>();

  /**
   * Field of the form.
   *
   * @param name name without an index in brackets
   */
  record Field(String name, FieldValue value, FormField source) {}

  /**
   * @throws InputException if a text is not valid UTF-8, or is repeated
   */
  MessageForm(List<FormField> form) throws IOException {
    for (FormField field : form) {
      String name = withoutIndex(field.name());
      // Clients also send the fields that they do not use.
      if (field.length() > 0 || name.startsWith("v:") || !field.filename().isEmpty()) {
        fields.add(new Field(name, FILES.contains(name) ? field.binary() : field.text(), field));
      }
    }
    for (String name : SINGLE) {
      if (all(name).size() > 1) {
        throw InputException.field(name, "must occur only once");
      }
    }
  }

  /** Libraries for PHP and Ruby repeat a field as {@code to[0]} or {@code to[]}. */
  private static String withoutIndex(String name) {
    int open = name.lastIndexOf('[');
    boolean hasIndex =
        open > 0
            && !name.startsWith("v:")
            && name.endsWith("]")
            && DIGIT.matchesAllOf(name.substring(open + 1, name.length() - 1));
    return hasIndex ? name.substring(0, open) : name;
  }

  List<Field> fields() {
    return fields;
  }

  /** Returns the fields with a name that are not empty. */
  List<Field> all(String name) {
    return fields.stream()
        .filter(field -> field.name().equals(name) && field.source().length() > 0)
        .toList();
  }

  /** Returns the address lists in all fields with a name. */
  List<String> addresses(String name, HeapReservation heap) throws IOException {
    List<String> lists = new ArrayList<>();
    for (Field field : all(name)) {
      lists.add(MessageDraftBuilder.addressList(field.value(), heap));
    }
    return lists;
  }

  /**
   * Reads all fields except {@code to} and {@code recipient-variables} into a message and its
   * options.
   *
   * @param substitution inserts the variables of a recipient into a text
   * @param defaultId Message-ID unless the form has one
   * @throws InputException if a field is invalid or not supported
   */
  MessageDraft draft(
      MessageDraftBuilder draft,
      MailgunOptions options,
      UnaryOperator<FieldValue> substitution,
      String defaultId,
      HeapReservation heap)
      throws IOException {
    Turn turn = new Turn();
    for (Field field : fields) {
      turn.spend(FIELD_COST_BYTES);
      read(field, draft, options, substitution, heap);
    }
    return draft.build("from", TO, defaultId);
  }

  /**
   * Like {@link #draft}, for a recipient who gets no mail. Reads only what the event shows, and
   * leaves out each field that is invalid with the variables of this recipient.
   */
  MessageDraft summary(
      MessageDraftBuilder draft,
      MailgunOptions options,
      UnaryOperator<FieldValue> substitution,
      String id,
      HeapReservation heap)
      throws IOException {
    Turn turn = new Turn();
    for (Field field : fields) {
      String name = field.name();
      turn.spend(FIELD_COST_BYTES);
      if (name.equals("from")) {
        read(field, draft, options, substitution, heap);
      } else if (name.equals("subject")
          || AsciiCase.equal(name, "h:from")
          || MailgunOptions.isOption(name)
          || (name.startsWith("h:")
              && ProviderField.of(name.substring(2)).filter(SUMMARIZED::contains).isPresent())) {
        try {
          read(field, draft, options, substitution, heap);
        } catch (InputException e) {
          if (e.fault() == InputException.Fault.BUSY) {
            throw e;
          }
          // The event reports the first error of this recipient, and omits the invalid field.
        }
      }
    }
    return draft.build("from", TO, id);
  }

  private static void read(
      Field field,
      MessageDraftBuilder draft,
      MailgunOptions options,
      UnaryOperator<FieldValue> substitution,
      HeapReservation heap)
      throws IOException {
    String name = field.name();
    FieldValue text = substitution.apply(field.value());
    switch (name) {
      case TO, VARIABLES -> {}
      case "from" -> draft.addresses(AddressField.FROM, field.value());
      case "cc" -> draft.addresses(AddressField.CC, field.value());
      case "bcc" -> draft.addresses(AddressField.BCC, field.value());
      case "subject" -> draft.subject(text);
      case "text" -> draft.text(TextType.PLAIN, text);
      case "html" -> draft.text(TextType.HTML, text);
      case "amp-html" -> draft.text(TextType.AMP, text);
      case "attachment", "inline" -> draft.attachment(attachment(field));
      default -> {
        if (name.startsWith("h:")) {
          header(draft, name.substring(2), text, heap);
        } else if (MailgunOptions.isOption(name)) {
          options.field(text.path(), name, text.string(HeaderField.VALUE_CHARS_MAX, heap));
        } else if (name.equals("template") || name.startsWith("t:")) {
          throw text.invalid("stored templates are not supported; send html or text");
        } else {
          throw text.invalid(
              "is not a supported field of a message; a header field is written as h:NAME");
        }
      }
    }
  }

  /** Reads only the options, for a MIME message. */
  void readOptions(MailgunOptions options, HeapReservation heap) throws IOException {
    for (Field field : fields) {
      if (MailgunOptions.isOption(field.name())) {
        FieldValue value = field.value();
        options.field(value.path(), field.name(), value.string(HeaderField.VALUE_CHARS_MAX, heap));
      }
    }
  }

  private static MessageDraftBuilder.Attachment attachment(Field field) throws IOException {
    FormField file = field.source();
    if (file.filename().isEmpty()) {
      throw field.value().invalid("must be a file with a name, in multipart/form-data");
    }
    boolean inline = field.name().equals("inline");
    // FormData of JavaScript gives this type to all files of mailgun.js, so the name decides.
    boolean hasNoType = file.contentType().equals("application/octet-stream");
    return new MessageDraftBuilder.Attachment(
        file.path(),
        PartContent.ofBytes(file::open),
        file.filename(),
        hasNoType ? "" : file.contentType(),
        inline ? file.filename() : "",
        "",
        inline);
  }

  private static void header(
      MessageDraftBuilder draft, String name, FieldValue field, HeapReservation heap)
      throws IOException {
    String value = field.string(HeaderField.VALUE_CHARS_MAX, heap);
    // The client has named the field, so it expects the values in its events.
    if (ProviderField.of(name).equals(Optional.of(ProviderField.VARIABLES))
        && !value.isBlank()
        && OptionsBuilder.parseMetadata(value).isEmpty()) {
      throw InputException.field(
          field.path(),
          "must be a JSON object of at most " + SubmissionOptions.METADATA_BYTES_MAX + " bytes");
    }
    boolean isUnsubscribe = AsciiCase.equal(name, "list-unsubscribe");
    draft.header(field.path(), name, isUnsubscribe ? withoutMailgunLinks(value) : value);
  }

  /**
   * Removes entries such as {@code <%tag_unsubscribe_email%>}, for which Mailgun inserts its own
   * addresses. Gmail ignores the whole field if an entry is no URI.
   */
  private static String withoutMailgunLinks(String entries) {
    return Splitter.on(',')
        .splitToStream(entries)
        .filter(entry -> {
          String uri = CharMatcher.anyOf(" \t<>").trimFrom(entry);
          return !(uri.startsWith("%") && uri.endsWith("%"));
        })
        .collect(Collectors.joining(","));
  }
}
