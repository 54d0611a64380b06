package io.mailraft.delivery.reply;

import static io.mailraft.delivery.reply.MarkedText.isDigit;
import static io.mailraft.delivery.reply.MarkedText.isLetter;
import static io.mailraft.delivery.reply.MarkedText.isLetterOrDigit;

import io.mailraft.config.address.MailDomain;
import io.mailraft.mail.smtp.ReplyContext;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.runtime.text.AsciiCase;
import java.nio.charset.StandardCharsets;
import java.text.Normalizer;
import java.util.BitSet;
import java.util.HashSet;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Stream;

/**
 * Text of a refusal as rules see it: in one line, in lower case, without the codes that each line
 * repeats, and with placeholders for addresses, domains and ids.
 */
final class ReplyText {
  /** Text beyond this length is ignored. */
  static final int CHARS_MAX = 1024;

  /**
   * Length in which values are searched. It exceeds {@link #CHARS_MAX} by more than an address, so
   * that an address is recognized before it is cut.
   */
  private static final int SEARCHED_CHARS_MAX = 2048;

  /** Shorter words are part of too many local parts. */
  private static final int FRAGMENT_CHARS_MIN = 3;

  private static final int CODE_CHARS = 3;

  /** Words after which filters repeat a part of the message, often without quotes. */
  private static final Set<String> BEFORE_CONTENT =
      Set.of("attachment", "attachments", "file", "files", "filename", "extension", "subject");

  private final String code;
  private final ReplyContext context;
  private final MarkedText marked;
  private final BitSet links;
  private final Set<String> addresses;
  private final Set<String> domains;

  /**
   * @param lists domains of blocklists, whose names are kept
   */
  ReplyText(SmtpReply reply, Set<String> lists) {
    String line = oneLine(reply);
    int inner = wrappedReply(line);
    this.code =
        inner < 0 ? String.valueOf(reply.code()) : line.substring(inner, inner + CODE_CHARS);
    this.marked = new MarkedText(inner < 0 ? line : line.substring(inner + "550-'".length()));
    this.context = reply.context();
    EnvelopeMarker envelope = new EnvelopeMarker(marked);
    FormMarker forms = new FormMarker(marked, lists);
    Set<String> known = new HashSet<>();
    for (String address :
        Stream.concat(context.recipients().stream(), context.senders().stream()).toList()) {
      envelope.markName(localPart(address), Placeholder.ADDRESS);
      known.add(address.substring(address.lastIndexOf('@') + 1));
      MailDomain.ofAddress(address).ifPresent(known::add);
    }
    forms.markAddresses();
    context.ids().forEach(id -> envelope.markName(id, Placeholder.ID));
    for (String domain : known) {
      if (domain.indexOf('.') < 0) {
        envelope.markName(domain, Placeholder.DOMAIN);
      } else if (!domain.startsWith("[")) {
        envelope.markDomain(domain);
      }
    }
    forms.markNames();
    this.links = forms.links();
    this.addresses = new HashSet<>(marked.replacedBy(Placeholder.ADDRESS));
    this.domains = new HashSet<>(marked.replacedBy(Placeholder.DOMAIN));
  }

  private static String localPart(String address) {
    int at = address.lastIndexOf('@');
    return at < 0 ? address : address.substring(0, at);
  }

  private static String oneLine(SmtpReply reply) {
    StringBuilder text = new StringBuilder(128);
    String status = "";
    for (String raw : reply.lines()) {
      String line = raw.strip();
      if (status.isEmpty()) {
        status = status(line);
      } else if (line.startsWith(status)) {
        line = line.substring(status.length()).stripLeading();
      }
      if (!line.isEmpty()) {
        text.append(text.isEmpty() ? "" : " ");
        text.append(line, 0, Math.min(line.length(), SEARCHED_CHARS_MAX));
      }
      if (text.length() >= SEARCHED_CHARS_MAX) {
        text.setLength(SEARCHED_CHARS_MAX);
        break;
      }
    }
    return text.toString().replace('\t', ' ');
  }

  /**
   * Returns the index of the inner code in {@code 5.1.0 - Unknown address error 550-'...'}; -1 for
   * other texts. Gateways of Cisco put these words around any refusal.
   */
  private static int wrappedReply(String line) {
    MarkedText text = new MarkedText(line);
    int hyphen = text.skip(0, c -> isDigit(c) || " .#".indexOf(c) >= 0);
    int inner = text.skip(hyphen + 1, c -> isLetter(c) || " ()[]".indexOf(c) >= 0);
    boolean wrapped =
        hyphen > 0
            && text.at(hyphen) == '-'
            && (text.at(inner) == '4' || text.at(inner) == '5')
            && text.skip(inner, MarkedText::isDigit) == inner + CODE_CHARS
            && line.startsWith("-'", inner + CODE_CHARS);
    return wrapped ? inner : -1;
  }

  /** Returns the code and the text. */
  String text() {
    return render(marked);
  }

  private String render(MarkedText text) {
    String all = code + " " + text.withPlaceholders(Math.min(text.length(), CHARS_MAX));
    return all.substring(0, Math.min(all.length(), CHARS_MAX)).stripTrailing();
  }

  /** Returns the text without links and names of blocklists. */
  String withoutLinks() {
    return render(linksMarked());
  }

  private MarkedText linksMarked() {
    MarkedText text = marked.copy();
    links.stream().forEach(index -> text.mark(index, index + 1, Placeholder.ID));
    return text;
  }

  /** Returns the code and the text with all that the host repeats. */
  String withoutPlaceholders() {
    return code + " " + marked.lower();
  }

  /** Returns the text without what may be from the content, like links and quotations. */
  String withoutContent() {
    return render(contentMarked());
  }

  private MarkedText contentMarked() {
    if (context.stage() != ReplyContext.Stage.CONTENT) {
      return marked.copy();
    }
    MarkedText text = linksMarked();
    markQuotations(text);
    markNamedContent(text);
    return text;
  }

  /** Returns a value as a host may repeat it: without quoting, and without variants of letters. */
  static String plain(String value) {
    return AsciiCase.lower(Normalizer.normalize(value, Normalizer.Form.NFKC))
        .replace("\\", "")
        .replace("\"", "");
  }

  /**
   * Returns the text without all that a stranger may have chosen, in whatever form the host repeats
   * it: words of local parts and ids, and after the content also links and quotations. Words of the
   * host can be missing, too.
   */
  String withoutForeignWords() {
    MarkedText text = contentMarked();
    Set<String> words = new HashSet<>();
    StringBuilder recipients = new StringBuilder();
    for (String recipient : context.recipients()) {
      addWords(localPart(recipient), words);
      recipients.append(plain(localPart(recipient))).append(' ');
    }
    markNumbers(text, recipients.toString());
    words.forEach(word -> recipients.append(word).append(' '));
    // All mail of a sender has its words, so fragments like "host" in hosting@ are not removed.
    context.senders().forEach(sender -> addWords(localPart(sender), words));
    context.ids().forEach(id -> addWords(id, words));
    int start = text.skip(0, c -> !isLetterOrDigit(c));
    while (start < Math.min(text.length(), CHARS_MAX)) {
      int end = text.skip(start, c -> isLetterOrDigit(c) || c == '\'' || c >= 0x80);
      for (String word : ReplyWords.wordsOf(text.lower().substring(start, end))) {
        if (words.contains(word)
            || (word.length() >= FRAGMENT_CHARS_MIN && recipients.indexOf(word) >= 0)) {
          text.mark(start, end, Placeholder.ADDRESS);
        }
      }
      start = text.skip(end, c -> !isLetterOrDigit(c));
    }
    return render(text);
  }

  private static void addWords(String value, Set<String> words) {
    words.addAll(ReplyWords.wordsOf(value));
    words.addAll(ReplyWords.wordsOf(plain(value)));
  }

  /** Marks IP addresses and enhanced codes that are in local parts. They are not words. */
  private static void markNumbers(MarkedText text, String localParts) {
    IntPredicate inNumber = c -> isLetterOrDigit(c) || c == '.' || c == ':';
    int start = text.skip(0, inNumber.negate());
    while (start < Math.min(text.length(), CHARS_MAX)) {
      int end = text.skip(start, inNumber);
      int last = isLetterOrDigit(text.at(end - 1)) ? end : end - 1;
      String token = text.lower().substring(start, last);
      if ((token.contains(".") || token.contains(":")) && localParts.contains(token)) {
        text.mark(start, last, Placeholder.ADDRESS);
      }
      start = text.skip(end, inNumber.negate());
    }
  }

  /** Marks from the first quote after a word to the last quote, because quotations can nest. */
  private static void markQuotations(MarkedText text) {
    for (int i = text.skip(0, c -> !isLetter(c)); i < text.length(); i++) {
      char c = text.at(i);
      if ((c == '"' || c == '\'') && !isLetterOrDigit(text.at(i - 1))) {
        int end = text.lower().lastIndexOf(c);
        text.mark(i, end > i ? end : text.length(), Placeholder.ID);
        return;
      }
    }
  }

  /** Marks all after a word like "attachment", because nothing shows where a file name ends. */
  private static void markNamedContent(MarkedText text) {
    int start = text.skip(0, c -> !isLetter(c));
    while (start < text.length()) {
      int end = text.skip(start, c -> isLetterOrDigit(c) || c == '@');
      if (BEFORE_CONTENT.contains(text.lower().substring(start, end))
          && !text.lower().startsWith("subject to ", start)) {
        text.mark(end, text.length(), Placeholder.ID);
        return;
      }
      start = text.skip(end, c -> !isLetter(c));
    }
  }

  /** Returns whether the reply repeats exactly this address. */
  boolean namesAddress(String address) {
    String lower = AsciiCase.lower(address);
    // Replies are decoded byte by byte.
    byte[] bytes = lower.getBytes(StandardCharsets.UTF_8);
    return addresses.contains(lower)
        || addresses.contains(new String(bytes, StandardCharsets.ISO_8859_1));
  }

  /** Returns whether the reply has exactly this host name, outside of addresses and links. */
  boolean namesHost(String name) {
    return domains.contains(AsciiCase.lower(name));
  }

  /** Returns the enhanced code at the start of a line; empty if there is none. */
  private static String status(String line) {
    int space = line.indexOf(' ');
    String first = space < 0 ? line : line.substring(0, space);
    return isStatus(first) ? first : "";
  }

  /** Returns whether a text is an enhanced code (RFC 3463). */
  static boolean isStatus(String text) {
    int end = text.length();
    if (end < 5 || end > 7 || text.charAt(1) != '.' || text.charAt(3) != '.') {
      return false;
    }
    for (int i = 4; i < end; i++) {
      if (!isDigit(text.charAt(i))) {
        return false;
      }
    }
    return (text.charAt(0) == '4' || text.charAt(0) == '5')
        && text.charAt(2) >= '0'
        && text.charAt(2) <= '7';
  }
}
