package io.mailraft.ingress.http.mailgun;

import com.google.common.hash.HashCode;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.mailraft.events.format.MailgunEvents;
import io.mailraft.http.server.ApiError;
import io.mailraft.http.server.ApiException;
import io.mailraft.ingress.compose.MessageDraft;
import io.mailraft.ingress.compose.MessageDraftBuilder;
import io.mailraft.ingress.compose.MessageDraftBuilder.AddressField;
import io.mailraft.ingress.compose.content.FieldValue;
import io.mailraft.ingress.http.submission.BatchRunner;
import io.mailraft.ingress.http.submission.DraftSubmitter;
import io.mailraft.ingress.http.submission.ErrorMapper;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.RefusalLog;
import io.mailraft.ingress.http.submission.StreamedSubmission;
import io.mailraft.mail.InputException;
import io.mailraft.mail.address.Mailbox;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.runtime.text.TextForm;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * One request with {@code recipient-variables}: each address in {@code to} gets its own message.
 *
 * <p>Mailgun's response has no result for each recipient. So a fault of one recipient becomes a
 * message that is cancelled at once, for which the client gets the event {@code failed}. Any other
 * fault stops the batch, and the client gets an error.
 *
 * <p>Clients repeat the whole batch after an error. With the variable {@code email-id}, each
 * message has an idempotency key, so that the repetition sends only the missing ones.
 */
final class Batch {
  private static final String MAILING_ID = "v:email-id";

  /** The tags of Ghost's newsletters. */
  private static final List<String> GHOST_TAGS = List.of("bulk-email", "ghost-email");

  /** Ghost's id of a newsletter, which is an ObjectId. */
  private static final TextForm GHOST_ID = TextForm.of("0-9a-f", 24, 24);

  /** An editor retries a failed newsletter by hand, for example after a weekend. */
  private static final int GHOST_EXTRA_DAYS = 6;

  /** Constant fingerprint, because the idempotency key already covers all fields that count. */
  private static final byte[] NO_FINGERPRINT = new byte[RequestKey.BYTES];

  /** Limit of the fields except {@code to}, because each is read for each recipient (I13). */
  private static final int FIELDS_MAX = 500;

  private static final int WORD_CHARS_MAX = 4 << 10;

  private final HttpSubmissionContext context;
  private final MessageEndpoints.Request request;
  private final List<BatchRecipient> recipients;
  private final List<RefusalLog> logs = new ArrayList<>();
  private final RecipientVariables variables;
  private final boolean isOfGhost;

  /** Identity of the mailing; empty if the client has not named it. */
  private final Optional<HashCode> mailing;

  /** Message-ID of all messages, unless the form has one. */
  private final String defaultId;

  /** Message-IDs of the accepted messages, by their position. */
  private final NavigableMap<Integer, String> accepted = new ConcurrentSkipListMap<>();

  /** Errors that can concern only one recipient, by the position of the recipient. */
  private final NavigableMap<Integer, IOException> refused = new ConcurrentSkipListMap<>();

  /** Errors that have stopped the batch, in the order of their occurrence. */
  private final Queue<Exception> failures = new ConcurrentLinkedQueue<>();

  /**
   * Reads the recipients and their variables.
   *
   * @param values file for the variables
   */
  Batch(HttpSubmissionContext context, MessageEndpoints.Request request, SpoolFile values)
      throws IOException {
    this.context = context;
    this.request = request;
    this.recipients =
        BatchRecipient.parse(request.form().addresses(MessageForm.TO, request.heap()));
    if (request.form().fields().size() - request.form().all(MessageForm.TO).size() > FIELDS_MAX) {
      throw new InputException(
          InputException.Fault.TOO_LARGE,
          "a batch has at most " + FIELDS_MAX + " fields in addition to its recipients");
    }
    for (String name : List.of("from", "cc", "bcc")) {
      if (request.form().addresses(name, request.heap()).stream()
          .anyMatch(list -> list.contains("%recipient"))) {
        throw InputException.field(name, "recipient variables are not supported in this field");
      }
    }
    MessageForm.Field field = request.form().all(MessageForm.VARIABLES).getFirst();
    this.variables =
        new RecipientVariables(
            field.value(), field.source().length(), BatchRecipient::key, values, request.heap());
    this.isOfGhost = isOfGhost(request);
    this.mailing = mailing(request.form(), isOfGhost);
    this.defaultId =
        request.messageId(
            key(recipients.getFirst(), false)
                .map(key -> UUID.nameUUIDFromBytes(key.hash().toByteArray()))
                .orElseGet(UUID::randomUUID));
  }

  private static boolean isOfGhost(MessageEndpoints.Request request) throws IOException {
    List<String> ids = values(request, MAILING_ID);
    return ids.size() == 1
        && GHOST_ID.matches(ids.getFirst())
        && values(request, "o:tag").containsAll(GHOST_TAGS);
  }

  private static List<String> values(MessageEndpoints.Request request, String name)
      throws IOException {
    List<String> values = new ArrayList<>();
    for (MessageForm.Field field : request.form().all(name)) {
      values.add(field.value().string(WORD_CHARS_MAX, request.heap()));
    }
    return values;
  }

  /**
   * Ghost's id names one newsletter. Ghost renders it again for each attempt, so its sender,
   * subject, text and variables can differ. Other clients can use one id for many mailings, so all
   * of their fields count.
   */
  private static Optional<HashCode> mailing(MessageForm form, boolean isOfGhost)
      throws IOException {
    if (form.all(MAILING_ID).isEmpty()) {
      return Optional.empty();
    }
    Hasher hash = Hashing.sha256().newHasher();
    for (MessageForm.Field field : isOfGhost ? form.all(MAILING_ID) : form.fields()) {
      if (!field.name().equals(MessageForm.TO) && !field.name().equals(MessageForm.VARIABLES)) {
        field.source().addTo(hash);
      }
    }
    return Optional.of(hash.hash());
  }

  /**
   * Returns the idempotency key of a recipient's message, or of the record of its refusal. The two
   * differ, so that a repeated batch sends the mail if the cause of the refusal has ended.
   */
  private Optional<RequestKey> key(BatchRecipient recipient, boolean ofRefusal) throws IOException {
    if (mailing.isEmpty()) {
      return Optional.empty();
    }
    Hasher values = Hashing.sha256().newHasher();
    if (!isOfGhost) {
      values
          .putBytes(variables.bytes(recipient.key()))
          .putUnencodedChars(recipient.mailbox().name());
    }
    // The line ends make the key distinct from those of the header Idempotency-Key.
    String key =
        String.join(
            "\n",
            ofRefusal ? "mailgun refusal" : "mailgun",
            mailing.get().toString(),
            values.hash().toString(),
            recipient.key());
    return Optional.of(
        RequestKey.of(request.client().user(), key, NO_FINGERPRINT)
            .withExtraDays(isOfGhost ? GHOST_EXTRA_DAYS : 0));
  }

  /**
   * Submits all messages.
   *
   * @return Message-ID of the first message, after a majority of nodes has all of them on disk (I1)
   */
  String submit() throws IOException, QueueException {
    for (BatchRecipient recipient : recipients) {
      logs.add(request.log().addPart(recipient.mailbox().address()));
    }
    forEach(this::submitMessage);
    if (accepted.isEmpty() && !isRestOfMailing()) {
      throw refused.isEmpty()
          ? recipients.getFirst().fault().orElseThrow()
          : refused.firstEntry().getValue();
    }
    forEach(this::recordRefusal);
    return messageId();
  }

  /**
   * Returns whether a batch without any accepted message still succeeds. The last batch of a
   * newsletter can consist of one bad address, and Ghost would show the whole newsletter as failed.
   */
  private boolean isRestOfMailing() {
    return isOfGhost
        && refused.size() <= 1
        && refused.values().stream().noneMatch(InputException.class::isInstance);
  }

  private String messageId() {
    return accepted.isEmpty() ? defaultId : accepted.firstEntry().getValue();
  }

  /** Work for one recipient. */
  @FunctionalInterface
  private interface Step {
    void run(int index, HeapReservation heap) throws IOException, QueueException;
  }

  /** Runs a step for each recipient, until one fails. */
  private void forEach(Step step) throws IOException, QueueException {
    BatchRunner.forEach(
        request.exchange(),
        recipients.size(),
        index -> variables.length(recipients.get(index).key()),
        index -> {
          try (HeapReservation heap = context.heap().share(request.exchange().clientName())) {
            if (failures.isEmpty()) {
              step.run(index, heap);
            }
          } catch (IOException | QueueException | RuntimeException e) {
            failures.add(e);
          }
        });
    if (!failures.isEmpty()) {
      throw incomplete(failures.element());
    }
  }

  private ApiException incomplete(Exception cause) {
    ApiError error = ErrorMapper.of(cause, "a batch of the Mailgun API");
    String text =
        accepted.isEmpty()
            ? error.message()
            : "%s; the messages for %d of %d recipients were accepted, and a repetition of the batch %s"
                .formatted(
                    error.message(),
                    accepted.size(),
                    recipients.size(),
                    mailing.isPresent()
                        ? "sends only the others"
                        : "sends them again, because it has no " + MAILING_ID);
    return new ApiException(error.status(), error.code(), text, error.retryAfter());
  }

  private void submitMessage(int index, HeapReservation heap) throws IOException, QueueException {
    BatchRecipient recipient = recipients.get(index);
    if (recipient.fault().isPresent()) {
      return;
    }
    try {
      MailgunOptions options = options(recipient);
      MessageDraft draft = draft(recipient.mailbox(), substitution(recipient), options, heap);
      if (options.isTest(draft.providerFields())) {
        draft.check();
      } else {
        DraftSubmitter.submit(
            draft,
            context,
            request.client(),
            options.build(key(recipient, false)),
            heap,
            logs.get(index));
      }
      logs.get(index).onAccepted();
      accepted.put(index, draft.messageId());
    } catch (InputException e) {
      if (e.fault() == InputException.Fault.BUSY) {
        throw e;
      }
      refused.put(index, e);
    } catch (ApiException e) {
      if (!e.code().equals(StreamedSubmission.REFUSED)) {
        throw e;
      }
      refused.put(index, e);
    }
  }

  private MailgunOptions options(BatchRecipient recipient) throws InputException {
    MailgunOptions options = new MailgunOptions(context.clock());
    if (recipient.hasOtherSpelling()) {
      options.field(MessageForm.TO, "v:" + MailgunEvents.SPELLING, recipient.written());
    }
    return options;
  }

  private MessageDraft draft(
      Mailbox to, Substitution substitution, MailgunOptions options, HeapReservation heap)
      throws IOException {
    MessageDraftBuilder builder = new MessageDraftBuilder(context.maxRecipients(), heap);
    String name = substitution.inHeader(FieldValue.of(MessageForm.TO, to.name()), heap);
    builder.address(AddressField.TO, new Mailbox(name, to.address(), to.domain()));
    return request.form().draft(builder, options, substitution, defaultId, heap);
  }

  private Substitution substitution(BatchRecipient recipient) throws IOException {
    Map<String, byte[]> values = RecipientVariables.values(variables.bytes(recipient.key()));
    String name = recipient.mailbox().name();
    int space = name.indexOf(' ');
    Map.of(
            "recipient",
            recipient.mailbox().address(),
            "recipient_email",
            recipient.mailbox().address(),
            "recipient_name",
            name,
            "recipient_fname",
            space < 0 ? name : name.substring(0, space),
            "recipient_lname",
            space < 0 ? "" : name.substring(space + 1))
        .forEach((placeholder, value) ->
            values.put(placeholder, value.getBytes(StandardCharsets.UTF_8)));
    return (text, missing) ->
        new FieldValue(
            text.path(),
            () -> new SubstitutingInputStream(text, values, missing, context.maxMessageBytes()));
  }

  /** Stores the cancelled message of a recipient who gets no mail. */
  private void recordRefusal(int index, HeapReservation heap) throws IOException, QueueException {
    BatchRecipient recipient = recipients.get(index);
    Optional<IOException> fault = Optional.ofNullable(refused.get(index)).or(recipient::fault);
    if (fault.isEmpty()) {
      return;
    }
    ApiError error = ErrorMapper.of(fault.get(), "a batch of the Mailgun API");
    MailgunOptions options = options(recipient);
    MessageDraftBuilder builder = new MessageDraftBuilder(context.maxRecipients(), heap);
    builder.address(AddressField.BCC, recipient.mailbox());
    MessageDraft draft =
        request.form().summary(builder, options, substitution(recipient), messageId(), heap);
    if (!options.isTest(draft.providerFields())) {
      try (StreamedSubmission submission =
          new StreamedSubmission(
              context, request.client(), options.build(key(recipient, true)), false, heap)) {
        submission.commitCancelled(draft, "not accepted: " + error.message());
      }
    }
    logs.get(index).onRefused(error);
  }
}
