package io.mailraft.delivery.reply;

import io.mailraft.config.address.MailDomain;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.delivery.reply.Classification.Scope;
import io.mailraft.mail.smtp.ReplyContext;
import io.mailraft.runtime.text.AsciiCase;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Whom a refusal is about: the connection, the sender, or recipients. */
final class RefusalSubject {
  private static final List<Phrase> CONNECTION =
      phrases("client host|ip", "your|sending|connecting ip", "connecting host");

  private static final List<Phrase> LINK = phrases("url|urls|uri|link|links");

  private static final List<Phrase> SENDER_OR_CLIENT =
      phrases(
          "sender|senders|originator|emetteur|absender|client|helo|ehlo",
          "mailfrom",
          "mail|envelope from",
          "from address|header|field",
          "return|reverse path");

  /** Words with which Postfix and Exim quote the reply of another host. */
  private static final List<Phrase> QUOTED_HOST = phrases("said", "sent rcpt to * response");

  /**
   * Words with which hosts begin the result of asking another host, or repeat a header field.
   * Google marks the texts of its customers with {@code gcdp}. The words are searched before
   * placeholders are put in, because a local part can make these hide them.
   */
  private static final List<Phrase> QUOTATION =
      phrases(
          "unverified|undeliverable address",
          "called ip sent",
          "response to rcpt|mail|helo|ehlo|initial",
          "error from remote mail server",
          "remote host|server said|returned|replied|responded",
          "rejected address saying",
          "failing address in",
          "gcdp");

  private final ReplyText text;
  private final ReplyContext context;
  private final ReplyWords words;

  RefusalSubject(ReplyText text, ReplyContext context) {
    this.text = text;
    this.context = context;
    this.words = new ReplyWords(text.withoutLinks());
  }

  private static List<Phrase> phrases(String... texts) {
    return Stream.of(texts).map(Phrase::parse).toList();
  }

  private static boolean has(ReplyWords reply, List<Phrase> phrases) {
    return phrases.stream().anyMatch(phrase -> phrase.isIn(reply.words()));
  }

  /** Returns whether the reply has a text that a stranger may have written. */
  private boolean quotes() {
    return has(words, QUOTED_HOST) || has(new ReplyWords(text.withoutPlaceholders()), QUOTATION);
  }

  /**
   * Returns what a refusal says about other mail.
   *
   * @param ownText result of {@link ReplyText#withoutForeignWords}
   */
  Scope scope(ReplyCategory category, String ownText) {
    ReplyContext.Stage stage = context.stage();
    if (stage == ReplyContext.Stage.CONNECTION) {
      return Scope.CONNECTION;
    }
    if (quotes()) {
      return Scope.DELIVERY;
    }
    if (category == ReplyCategory.DOMAIN_REPUTATION) {
      return Scope.SENDER;
    }
    // After RCPT, a customer of the receiver may have written the text.
    Scope ofSource = stage == ReplyContext.Stage.MAIL ? Scope.CONNECTION : Scope.RECIPIENTS;
    if (namesSource(ownText)) {
      return ofSource;
    }
    // RFC 3463: subject 1 is an address, subject 2 a mailbox.
    boolean ofAddress = words.status().startsWith(".1.", 1) || words.status().startsWith(".2.", 1);
    if (stage != ReplyContext.Stage.CONTENT
        && !ofAddress
        && has(new ReplyWords(ownText), CONNECTION)) {
      return ofSource;
    }
    boolean ofSender = namesSender() || namesSenderDomain();
    if (category == ReplyCategory.IP_BLOCKLISTED
        && (ofSender || (ofAddress && stage != ReplyContext.Stage.MAIL))) {
      return Scope.DELIVERY;
    }
    if (ofSender || (category == ReplyCategory.SPAM_CONTENT && has(words, LINK))) {
      return Scope.SENDER;
    }
    return ofSource;
  }

  /** Returns whether a text has an address of the source, or the reply its HELO name. */
  boolean namesSource(String someText) {
    return context.source().stream()
        .filter(name -> !isChosenByClient(name))
        .anyMatch(name ->
            hasIpAddress(someText, name)
                || (context.stage() != ReplyContext.Stage.CONTENT && text.namesHost(name)));
  }

  private boolean isChosenByClient(String name) {
    return Stream.of(context.recipients(), context.senders(), context.ids())
        .flatMap(List::stream)
        .anyMatch(value -> ReplyText.plain(value).contains(AsciiCase.lower(name)));
  }

  private static boolean hasIpAddress(String someText, String address) {
    MarkedText text = new MarkedText(someText);
    for (int at = someText.indexOf(address); at >= 0; at = someText.indexOf(address, at + 1)) {
      int end = at + address.length();
      if (!MarkedText.isLetterOrDigit(text.at(at - 1))
          && !MarkedText.isLetterOrDigit(text.at(end))) {
        return true;
      }
    }
    return false;
  }

  private boolean namesSender() {
    return context.senders().stream().anyMatch(text::namesAddress);
  }

  private boolean namesSenderDomain() {
    return context.senders().stream()
        .flatMap(sender -> MailDomain.ofAddress(sender).stream())
        .filter(domain -> !context.source().contains(domain))
        .anyMatch(text::namesHost);
  }

  /** Returns the recipients whose own address the reply refuses. */
  Set<String> refusedAddresses() {
    if (has(words, SENDER_OR_CLIENT)
        || (context.stage() == ReplyContext.Stage.CONTENT && quotes())
        || words.status().endsWith(".1.7")
        || words.status().endsWith(".1.8")) {
      return Set.of();
    }
    boolean answersRecipient = context.stage() == ReplyContext.Stage.RCPT && !namesSender();
    return context.recipients().stream()
        .filter(recipient -> answersRecipient || text.namesAddress(recipient))
        .collect(Collectors.toUnmodifiableSet());
  }
}
