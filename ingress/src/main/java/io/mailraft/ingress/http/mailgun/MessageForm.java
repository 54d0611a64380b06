package io.mailraft.ingress.http.mailgun;

import com.google.common.base.CharMatcher;
import io.mailraft.ingress.compose.MessageDraft;
import io.mailraft.ingress.compose.MessageDraftBuilder;
import io.mailraft.ingress.compose.MessageDraftBuilder.AddressField;
import io.mailraft.ingress.compose.MessageDraftBuilder.TextType;
import io.mailraft.ingress.compose.content.FieldValue;
import io.mailraft.ingress.compose.content.PartContent;
import io.mailraft.ingress.http.form.FormField;
import io.mailraft.ingress.http.mailgun.SubstitutingInputStream.Missing;
import io.mailraft.ingress.submission.OptionsBuilder;
import io.mailraft.ingress.submission.SubmissionOptions;
import io.mailraft.mail.InputException;
import io.mailraft.mail.header.HeaderField;
import io.mailraft.mail.header.ProviderField;
import io.mailraft.mail.header.UnsubscribePlaceholder;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.runtime.task.Turn;
import io.mailraft.runtime.text.AsciiCase;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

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
  private final boolean hasText;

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
    hasText = Stream.of("text", "html", "amp-html").anyMatch(name -> !all(name).isEmpty());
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
      Substitution substitution,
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
      Substitution substitution,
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

  private void read(
      Field field,
      MessageDraftBuilder draft,
      MailgunOptions options,
      Substitution substitution,
      HeapReservation heap)
      throws IOException {
    String name = field.name();
    FieldValue text = substitution.apply(field.value(), Missing.KEPT);
    switch (name) {
      case TO, VARIABLES -> {}
      case "from" -> draft.addresses(AddressField.FROM, field.value());
      case "cc" -> draft.addresses(AddressField.CC, field.value());
      case "bcc" -> draft.addresses(AddressField.BCC, field.value());
      case "subject" -> {
        String subject = substitution.inHeader(field.value(), heap);
        refusePlaceholders(text.path(), subject);
        draft.subject(FieldValue.of(text.path(), subject));
      }
      case "text" -> draft.text(TextType.PLAIN, text);
      case "html" -> draft.text(TextType.HTML, text);
      case "amp-html" -> draft.text(TextType.AMP, text);
      case "attachment", "inline" -> draft.attachment(attachment(field, substitution, heap));
      case "template" ->
          throw text.invalid("stored templates are not supported; send html or text");
      default -> {
        if (name.startsWith("h:")) {
          Optional<HeaderField> header = header(field, substitution, heap);
          if (header.isPresent()) {
            draft.header(text.path(), header.get().name(), header.get().value());
          }
        } else if (MailgunOptions.isOption(name)) {
          options.field(text.path(), name, text.string(HeaderField.VALUE_CHARS_MAX, heap));
        } else if (!name.startsWith("t:") && (!hasText || !field.source().filename().isEmpty())) {
          // Other fields do not change the mail. This one is probably content with a wrong name.
          throw text.invalid("is not a field of a message; send text, html, attachment or inline");
        }
      }
    }
  }

  /**
   * Reads the fields that apply to a MIME message. Fields like {@code subject} and {@code cc} do
   * not, because the message has its own, and {@code to} has all recipients.
   *
   * @return header fields to add
   */
  List<HeaderField> readForMime(MailgunOptions options, HeapReservation heap) throws IOException {
    List<HeaderField> added = new ArrayList<>();
    Turn turn = new Turn();
    for (Field field : fields) {
      FieldValue value = field.value();
      turn.spend(FIELD_COST_BYTES);
      if (MailgunOptions.isOption(field.name())) {
        options.field(value.path(), field.name(), value.string(HeaderField.VALUE_CHARS_MAX, heap));
      } else if (field.name().startsWith("h:")) {
        header(field, Substitution.NONE, heap).ifPresent(added::add);
      } else if (List.of(VARIABLES, "template", "attachment", "inline").contains(field.name())) {
        throw value.invalid("is not supported together with a MIME message");
      }
    }
    return added;
  }

  private static MessageDraftBuilder.Attachment attachment(
      Field field, Substitution substitution, HeapReservation heap) throws IOException {
    FormField file = field.source();
    if (file.filename().isEmpty()) {
      throw field.value().invalid("must be a file with a name, in multipart/form-data");
    }
    boolean inline = field.name().equals("inline");
    // FormData of JavaScript gives this type to all files of mailgun.js, so the name decides.
    boolean hasNoType = file.contentType().equals("application/octet-stream");
    String name = substitution.inHeader(FieldValue.of(file.path(), file.filename()), heap);
    return new MessageDraftBuilder.Attachment(
        file.path(),
        PartContent.ofBytes(file::open),
        name,
        hasNoType ? "" : file.contentType(),
        inline ? name : "",
        "",
        inline);
  }

  /** Reads a field {@code h:NAME}. Returns empty if the message does not get it. */
  private static Optional<HeaderField> header(
      Field source, Substitution substitution, HeapReservation heap) throws IOException {
    String name = source.name().substring("h:".length());
    // Action Mailer sends these fields of a body that it has taken apart.
    if (HeaderField.isGenerated(name)) {
      return Optional.empty();
    }
    boolean isUnsubscribe = AsciiCase.equal(name, "list-unsubscribe");
    FieldValue field =
        substitution.apply(source.value(), isUnsubscribe ? Missing.REFUSED : Missing.EMPTY);
    String value = field.string(HeaderField.VALUE_CHARS_MAX, heap);
    if (!isUnsubscribe) {
      refusePlaceholders(field.path(), value);
    }
    // The client has named the field, so it expects the values in its events.
    if (ProviderField.of(name).equals(Optional.of(ProviderField.VARIABLES))
        && !value.isBlank()
        && OptionsBuilder.parseMetadata(value).isEmpty()) {
      throw InputException.field(
          field.path(),
          "must be a JSON object of at most " + SubmissionOptions.METADATA_BYTES_MAX + " bytes");
    }
    return Optional.of(HeaderField.of(field.path(), name, value, false))
        .filter(header -> !header.value().isEmpty());
  }

  private static void refusePlaceholders(String path, String value) throws InputException {
    List<UnsubscribePlaceholder> found = UnsubscribePlaceholder.in(value);
    if (!found.isEmpty()) {
      throw InputException.field(
          path, found.getFirst().text() + " is replaced only in texts and in h:List-Unsubscribe");
    }
  }
}
