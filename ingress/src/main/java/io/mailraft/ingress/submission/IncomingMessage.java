package io.mailraft.ingress.submission;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import io.mailraft.api.log.BodyForm;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Signing;
import io.mailraft.config.address.MailDomain;
import io.mailraft.config.value.DomainName;
import io.mailraft.ingress.submission.InvalidContentException.Fault;
import io.mailraft.mail.InputException;
import io.mailraft.mail.dkim.BodyScanner;
import io.mailraft.mail.header.HeaderField;
import io.mailraft.mail.header.HeaderSectionFilter;
import io.mailraft.mail.header.ParsedHeaders;
import io.mailraft.mail.header.RoutedHeaders;
import io.mailraft.mail.mime.BodyProperties;
import io.mailraft.policy.hook.HookChain;
import io.mailraft.policy.hook.HookDecision;
import io.mailraft.policy.hook.HookException;
import io.mailraft.policy.hook.HookMessage;
import io.mailraft.queue.grants.QuotaReservation;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.shard.row.SubjectWords;
import io.mailraft.queue.submit.Upload;
import io.mailraft.router.RoutingInput;
import io.mailraft.runtime.memory.HeapBudget;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.security.account.Account;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Message that is being received, by SMTP or HTTP. The listener writes the content, ends it, and
 * submits the message with its envelope. After an exception, the object must only be closed. If it
 * is closed before the submission, no message is created.
 */
public final class IncomingMessage implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(IncomingMessage.class);

  /** Longest time for which a message can be scheduled. */
  public static final Duration SCHEDULED_MAX = Duration.ofDays(365);

  private static final String DAEMON = "mailer-daemon@";

  private final SubmissionContext context;
  private final String defaultDomain;
  private final SubmissionOptions options;
  private HeaderSectionFilter headers;
  private List<HeaderField> givenProviderFields = List.of();
  private ProviderInstructions provider;
  private final HeapReservation heap;
  private final BodyScanner body = new BodyScanner();
  private Optional<PlaceholderSearch> placeholders = Optional.empty();
  private Optional<ParsedHeaders> parsedHeaders = Optional.empty();

  /** Upload with the id of the message, without content until {@link #upload} is present. */
  private Optional<Upload> reserved = Optional.empty();

  private Optional<Upload> upload = Optional.empty();
  private HookChain hooks;
  private Optional<MessageInspection> inspection = Optional.empty();
  private Optional<Announced> announced = Optional.empty();
  private long bytes;

  /** Envelope that is known before the content. */
  private record Announced(ClientInfo client, ClientEnvelope mail, HookDecision decision) {}

  /**
   * Creates a message. Its upload to the queue starts when the header section is complete.
   *
   * @param defaultDomain domain for a generated Message-ID if the From field has none
   * @param heap memory reservation for the header section; the caller closes it
   */
  public IncomingMessage(
      SubmissionContext context,
      String defaultDomain,
      SubmissionOptions options,
      HeapReservation heap) {
    this.context = context;
    this.defaultDomain = defaultDomain;
    this.options = options;
    this.provider = ProviderInstructions.of(options);
    this.headers = new HeaderSectionFilter(context.limits().maxHeaderBytes());
    this.heap = heap;
    this.hooks = context.hooks();
  }

  /**
   * Completes a From field that is missing or has no domain, before the sender check. Must be
   * called before the content.
   *
   * @param sender address with a domain
   */
  public void completeFrom(String sender) {
    headers.completeFrom(sender);
  }

  /** Refuses a missing or broken header section. Must be called before the content. */
  public void requireSoundSection() {
    headers.requireSoundSection();
  }

  /** Sets the Message-ID, in brackets, for a message that has none. Must precede the content. */
  public void setDefaultMessageId(String id) {
    headers.setDefaultMessageId(id);
  }

  /** Passes fields for providers that the content does not have. Must precede the content. */
  public void setProviderFields(List<HeaderField> fields) {
    givenProviderFields = fields;
  }

  /** Processes a CR without LF, which the listener has just written as a space. */
  public void onBareCr() {
    headers.onBareCr();
  }

  /** Hides a message that is never delivered from all hooks. Must be called before the content. */
  public void skipHooks() {
    hooks.close();
    hooks = HookChain.NONE;
  }

  /** Returns whether hooks read the message. */
  public boolean hasHooks() {
    return hooks.hasMessageHooks();
  }

  /** Returns the one version of the hooks for this message. It is closed with the message. */
  public HookChain hooks() {
    return hooks;
  }

  /**
   * Names the envelope before the content, so that hooks can decide about the header section as
   * soon as it is complete. Otherwise, the whole content is stored first if {@link #hasHooks}.
   */
  public void announce(ClientInfo client, ClientEnvelope mail, HookDecision decision) {
    announced = Optional.of(new Announced(client, mail, decision));
  }

  /**
   * Appends bytes to the content. Lines must end with CRLF.
   *
   * @return number of these bytes that belong to the header section
   * @throws InvalidContentException if the content exceeds a limit of the listener
   * @throws QueueException if the queue refuses the content
   * @throws HookException if a hook refuses the message
   */
  public int write(byte[] block, int offset, int count)
      throws InvalidContentException, QueueException, HookException {
    bytes += count;
    if (bytes > context.limits().maxMessageBytes()) {
      throw new InvalidContentException(Fault.TOO_LARGE);
    }
    int header = headers.complete() ? 0 : header(block, offset, count);
    headers.checkBody(block, offset + header, count - header);
    checkSection();
    if (headers.complete() && parsedHeaders.isEmpty()) {
      endHeaders();
    }
    if (header < count) {
      writeBody(block, offset + header, count - header);
    }
    return header;
  }

  private void writeBody(byte[] block, int offset, int count) throws QueueException {
    if (upload.isPresent()) {
      upload.get().write(ByteBuffer.wrap(block, offset, count));
      scanBody(block, offset, count);
    } else if (inspection.isPresent()) {
      inspection.get().write(block, offset, count);
    }
  }

  private void scanBody(byte[] block, int offset, int count) {
    body.update(block, offset, count);
    if (placeholders.isPresent()) {
      placeholders.get().write(block, offset, count);
    }
  }

  private int header(byte[] block, int offset, int count)
      throws InvalidContentException, QueueException {
    int before = headers.heldBytes();
    int taken = headers.accept(block, offset, count);
    reserve(headers.heldBytes() - before);
    return taken;
  }

  /** Usual mail needs no reservation, so it also passes if its recipients have used the budget. */
  private void reserveForHooks(long heapBytes) throws InvalidContentException, QueueException {
    reserve(Math.max(0, heapBytes - HeapBudget.FREE_BYTES));
  }

  private void reserve(long heapBytes) throws InvalidContentException, QueueException {
    switch (heap.take(heapBytes)) {
      case TAKEN -> {}
      case NOT_NOW ->
          throw new QueueException(
              Reason.BUSY, "heap budget for header sections and recipients is used up");
      case NEVER -> throw new InvalidContentException(Fault.HEADER_TOO_LARGE);
    }
  }

  private void endHeaders() throws InvalidContentException, QueueException, HookException {
    int before = headers.heldBytes();
    headers.end();
    checkSection();
    readProviderFields();
    ParsedHeaders parsed = seal();
    reserve(headers.heldBytes() - before);
    parsedHeaders = Optional.of(parsed);
    if (headers.receivedHeaders() > context.limits().maxReceivedHeaders()) {
      throw new InvalidContentException(Fault.MAIL_LOOP);
    }
    byte[] early = headers.firstBodyLine();
    reserved = Optional.of(context.uploads().begin(options.key()));
    if (!hasHooks()) {
      beginUpload().write(headers.bytes());
      scanBody(early, 0, early.length);
      return;
    }
    reserveForHooks(headers.fieldsHeapBytes());
    MessageInspection started = new MessageInspection(context, hooks);
    inspection = Optional.of(started);
    if (announced.isPresent()) {
      Announced by = announced.get();
      inspectHeaders(started, by.client(), by.mail(), by.decision());
      if (!started.needsBody()) {
        beginUpload(started, parsed);
      }
    }
    writeBody(early, 0, early.length);
  }

  private void readProviderFields() throws InvalidContentException {
    List<HeaderField> fields = new ArrayList<>(givenProviderFields);
    fields.addAll(headers.providerFields());
    try {
      provider = ProviderInstructions.of(fields, options, context.clock());
    } catch (InputException e) {
      throw new InvalidContentException(e);
    }
  }

  /** Completes the header section. Receivers disagree on which of several From fields counts. */
  private ParsedHeaders seal() throws InvalidContentException {
    checkSection();
    // Readers sort by Date, and would show scheduled mail as old.
    Instant due =
        Instant.ofEpochMilli(Math.max(context.clock().millis(), provider.options().sendAtMillis()));
    ParsedHeaders parsed = headers.seal(defaultDomain, due);
    if (parsed.values("from").size() > 1) {
      throw new InvalidContentException(Fault.SEVERAL_FROM_FIELDS);
    }
    return parsed;
  }

  private void checkSection() throws InvalidContentException {
    if (headers.exceeded().isPresent()) {
      throw new InvalidContentException(
          switch (headers.exceeded().get()) {
            case SECTION_BYTES -> Fault.HEADER_TOO_LARGE;
            case FIELDS -> Fault.TOO_MANY_FIELDS;
            case PARSED_FIELD_BYTES -> Fault.FIELD_TOO_LONG;
          });
    }
    if (headers.fault().isPresent()) {
      throw new InvalidContentException(headers.fault().get());
    }
  }

  private void inspectHeaders(
      MessageInspection started, ClientInfo client, ClientEnvelope mail, HookDecision decision)
      throws QueueException, HookException {
    ParsedHeaders parsed = parsedHeaders.orElseThrow();
    // Hooks can use other domains than the client.
    SenderCheck.check(client.rights(), mail.sender(), parsed);
    started.inspectHeaders(
        reserved.orElseThrow().id(),
        headers,
        new RoutedHeaders(parsed, options.zone(), false),
        client,
        mail,
        decision);
  }

  private Upload beginUpload() {
    ParsedHeaders parsed = parsedHeaders.orElseThrow();
    // In other mail, a text that looks like a placeholder is meant as text.
    if (provider.isForMailgun()
        || options.unsubscribeList().or(parsed::unsubscribeList).isPresent()
        || !parsed.unsubscribePlaceholders().isEmpty()) {
      placeholders = Optional.of(new PlaceholderSearch(parsed.fields()));
    }
    upload = reserved;
    return reserved.orElseThrow();
  }

  /** Starts the upload with the header section as hooks have left it. */
  private void beginUpload(MessageInspection inspected, ParsedHeaders received)
      throws InvalidContentException, QueueException {
    HeaderSectionFilter changed = inspected.headers(headers, received);
    if (changed != headers) {
      reserveForHooks(changed.heldBytes());
      headers = changed;
      parsedHeaders = Optional.of(seal());
    }
    beginUpload().write(headers.section());
  }

  /** Returns the size of the content so far. */
  public long bytes() {
    return bytes;
  }

  /**
   * Ends the content.
   *
   * @throws InvalidContentException if the content exceeds a limit of the listener
   * @throws QueueException if the queue refuses the content
   * @throws HookException if a hook refuses the message
   */
  public void end() throws InvalidContentException, QueueException, HookException {
    if (parsedHeaders.isEmpty()) {
      endHeaders();
    }
  }

  /**
   * Submits the message after its content has ended. Returns after a majority has the message on
   * disk (I1).
   *
   * @param decision decision of the hooks for connection and sender
   * @throws QueueException if the message was not committed, or if the result is unknown
   * @throws InvalidContentException if hooks have made the header section too large
   * @throws HookException if a hook refuses the message
   */
  public MessageId submit(ClientInfo clientInfo, ClientEnvelope mail, HookDecision decision)
      throws InvalidContentException, QueueException, HookException {
    ParsedHeaders received =
        parsedHeaders.orElseThrow(() -> new IllegalStateException("submit called before end"));
    if (inspection.isEmpty()) {
      SenderCheck.check(clientInfo.rights(), mail.sender(), received);
      return store(clientInfo, mail, decision.sender().orElse(mail.sender()), decision, false);
    }
    MessageInspection inspected = inspection.get();
    if (upload.isEmpty()) {
      if (!inspected.hasInspectedHeaders()) {
        inspectHeaders(inspected, clientInfo, mail, decision);
      }
      inspected.inspectBody();
      beginUpload(inspected, received);
      inspected.copyBody(this::writeBody);
    }
    HookMessage result = inspected.result();
    return store(
        clientInfo,
        mail.with(result.recipients()),
        result.sender(),
        result.decision(),
        SigningDecision.isReturning(mail.recipients(), result.recipients()));
  }

  /**
   * @param returning whether the message returns to the sender of forwarded mail
   */
  private MessageId store(
      ClientInfo clientInfo,
      ClientEnvelope mail,
      String sender,
      HookDecision ofHooks,
      boolean returning)
      throws InvalidContentException, QueueException, HookException {
    HookDecision hookDecision =
        provider.isTest() ? ofHooks.with(ProviderInstructions.TEST_MODE) : ofHooks;
    ParsedHeaders messageHeaders = parsedHeaders.orElseThrow();
    Set<String> tags = tags(messageHeaders);
    QueueInstructions instructions =
        new QueueInstructions(
            context.rules(),
            provider,
            messageHeaders,
            placeholders.isPresent() ? placeholders.get().result() : Set.of(),
            hookDecision,
            clientInfo);
    if (!clientInfo.rights().isLoginValid().getAsBoolean()) {
      String text = "The account or its API key was changed or removed; log in again";
      throw new QueueException(Reason.BUSY, text, text);
    }
    Signing signing = SigningDecision.of(clientInfo.rights(), sender, messageHeaders, returning);
    Upload complete = upload.orElseThrow();
    RecipientRoutes routes =
        new RecipientRoutes(
            context,
            clientInfo,
            new RoutedHeaders(messageHeaders, options.zone(), signing.getForeignFrom()),
            sender,
            hookDecision);
    List<Recipient> recipients =
        routes.recipients(mail.recipients(), hooks, inspection.map(MessageInspection::result));
    String subject = messageHeaders.subject();
    BodyProperties scanned = body.finish();
    Envelope.Builder envelope =
        Envelope.newBuilder()
            .setSender(sender)
            .setEightBit(mail.eightBit() || scanned.eightBit())
            .setSmtpUtf8(
                beyondAscii(sender, recipients) || (mail.smtpUtf8() && headers.beyondAscii()))
            .setSenderDomain(routes.input().senderDomain().flatMap(DomainName::of).orElse(""))
            .setListener(context.listener())
            .setOrigin(clientInfo.originText())
            .setOriginHost(clientInfo.originHost())
            .setHelo(clientInfo.helo())
            .setProtocol(clientInfo.protocol())
            .setUser(clientInfo.user())
            .setTls(clientInfo.tls())
            .setHideClient(context.hideClientAddress())
            .setAcceptedMillis(context.clock().millis())
            .setMessageId(messageHeaders.messageId())
            .setSubject(subject)
            .addAllSubjectWords(SubjectWords.hashes(subject))
            .setNode(context.node())
            .addAllTags(tags)
            .setMetadata(provider.options().metadata())
            .setSendAtMillis(sendAtMillis())
            .setDeliverByMillis(provider.options().deliverByMillis())
            .setBodyHash(ByteString.copyFrom(Base64.getDecoder().decode(scanned.hash())))
            .setBodyForm(form(scanned))
            .setNotify(
                sender.isEmpty() || !options.notifiesSender()
                    ? ""
                    : context.conditions(headers.automatic() || isDaemon(sender)))
            .setReturned(mail.returned())
            .setEnvelopeId(mail.envelopeId())
            .setApiKey(clientInfo.rights().account().flatMap(Account::keyId).orElse(""))
            .setSigning(signing.toBuilder().setForwarded(isForwarded(sender, recipients)))
            .addAllSkippedZones(SkippedZoneLog.of(routes.skipped()));
    hookDecision.writeTo(envelope);
    MessageId id =
        store(
            complete,
            envelope.build(),
            instructions,
            recipients,
            signing.getForeignFrom()
                ? Set.of(signing.getDomain())
                : senderDomains(messageHeaders, routes.input()));
    SkippedZoneLog.log(LOG, id, routes.skipped());
    return id;
  }

  /** Returns whether the zone of a recipient takes the mail of a sender for forwarded mail. */
  private boolean isForwarded(String sender, List<Recipient> recipients) {
    String domain = MailDomain.ofAddress(sender).orElse("");
    return !sender.isEmpty()
        && recipients.stream()
            .anyMatch(recipient -> context.rules().forwards(domain, recipient.getZone()));
  }

  /** Returns the tags of the request and of the header section. */
  private Set<String> tags(ParsedHeaders messageHeaders) throws InvalidContentException {
    Set<String> tags = new LinkedHashSet<>(options.tags());
    tags.addAll(messageHeaders.tags());
    if (!SubmissionOptions.fit(tags)) {
      throw new InvalidContentException(Fault.INVALID_TAGS);
    }
    for (String tag : provider.options().tags()) {
      if (SubmissionOptions.fit(Sets.union(tags, Set.of(tag)))) {
        tags.add(tag);
      }
    }
    return tags;
  }

  /** Returns the domains of all mailboxes in From, or of the sender if there is none. */
  private static Set<String> senderDomains(ParsedHeaders headers, RoutingInput submission) {
    Set<String> domains = SenderCheck.fromDomains(headers);
    domains.removeIf(domain -> domain.isEmpty() || domain.startsWith("["));
    return domains.isEmpty() ? submission.senderDomain().map(Set::of).orElse(Set.of()) : domains;
  }

  private static BodyForm form(BodyProperties body) {
    if (body.eightBit()) {
      return body.longLines() ? BodyForm.EIGHT_BIT_LONG_LINES : BodyForm.EIGHT_BIT_BODY;
    }
    return body.longLines() ? BodyForm.SEVEN_BIT_LONG_LINES : BodyForm.SEVEN_BIT_BODY;
  }

  /**
   * Returns the time of the first attempt, or 0 for at once. A Date that is too far in the future
   * is ignored, because the client's clock is probably wrong.
   */
  private long sendAtMillis() {
    long requested = provider.options().sendAtMillis();
    if (requested > 0 || !context.scheduleByDate()) {
      return requested;
    }
    Instant now = context.clock().instant();
    return headers
        .date()
        .filter(date -> date.isAfter(now) && !date.isAfter(now.plus(SCHEDULED_MAX)))
        .map(Instant::toEpochMilli)
        .orElse(0L);
  }

  private static boolean isDaemon(String sender) {
    return AsciiCase.startsWith(sender, DAEMON);
  }

  /**
   * Whether sender or recipients need SMTPUTF8. A client can declare SMTPUTF8 without need (RFC
   * 6531 3.4), but many hosts do not support it.
   */
  private static boolean beyondAscii(String sender, List<Recipient> recipients) {
    return beyondAscii(sender)
        || recipients.stream().anyMatch(recipient -> beyondAscii(recipient.getAddress()));
  }

  private static boolean beyondAscii(String address) {
    return address.chars().anyMatch(c -> c > 0x7f);
  }

  /**
   * Charges the quotas and commits the message. A repeated request is neither charged nor
   * committed, even if the quota is used up. If the repeat is detected after the charge, the charge
   * is returned.
   */
  private MessageId store(
      Upload complete,
      Envelope envelope,
      QueueInstructions instructions,
      List<Recipient> recipients,
      Set<String> senderDomains)
      throws QueueException {
    try (var _ = context.idempotencyLocks().take(options.key())) {
      Optional<MessageId> first = context.known(options);
      if (first.isPresent()) {
        return first.get();
      }
      int own = (int) recipients.stream().filter(recipient -> !recipient.getCopy()).count();
      QuotaReservation reservation;
      try {
        reservation = context.charge(envelope.getUser(), senderDomains, own, bytes);
      } catch (QueueException e) {
        // The first request, possibly on another node, may have used up the quota a moment ago.
        first = e.reason() == Reason.OVER_QUOTA ? complete.findOriginal() : first;
        return first.orElseThrow(() -> e);
      }
      try {
        MessageId id = complete.commit(instructions.complete(envelope, own), recipients);
        if (!id.equals(complete.id())) {
          reservation.giveBack();
        }
        return id;
      } catch (QueueException e) {
        if (!e.mayBeStored()) {
          reservation.giveBack();
        }
        throw e;
      }
    }
  }

  /** Aborts the upload, unless the message was submitted. */
  @Override
  public void close() {
    reserved.ifPresent(Upload::close);
    reserved = Optional.empty();
    upload = Optional.empty();
    parsedHeaders = Optional.empty();
    placeholders = Optional.empty();
    inspection.ifPresent(MessageInspection::close);
    inspection = Optional.empty();
    hooks.close();
    hooks = HookChain.NONE;
    headers.clear();
  }
}
