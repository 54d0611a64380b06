package io.mailraft.policy.milter;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import io.mailraft.policy.milter.MilterConnection.Data;
import io.mailraft.policy.milter.MilterReply.Action;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Inet4Address;
import java.net.SocketAddress;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Client side of the milter protocol for one message on its own connection. Supports versions 2 to
 * 6 of the protocol; version 6 is that of Sendmail 8.14 and later.
 */
public final class MilterSession implements AutoCloseable {
  private static final int VERSION = 6;
  private static final int VERSION_MIN = 2;

  /** All changes of the protocol, from new header fields to requested macros. */
  private static final int ACTIONS = 0x1ff;

  private static final int SKIP_CONNECT = 0x1;
  private static final int SKIP_HELO = 0x2;
  private static final int SKIP_MAIL = 0x4;
  private static final int SKIP_RCPT = 0x8;
  private static final int SKIP_BODY = 0x10;
  private static final int SKIP_HEADERS = 0x20;
  private static final int SKIP_END_OF_HEADERS = 0x40;
  private static final int NO_HEADER_REPLY = 0x80;
  private static final int SKIP_UNKNOWN = 0x100;
  private static final int SKIP_DATA = 0x200;
  private static final int SUPPORTS_SKIP = 0x400;
  private static final int NO_CONNECT_REPLY = 0x1000;
  private static final int NO_HELO_REPLY = 0x2000;
  private static final int NO_MAIL_REPLY = 0x4000;
  private static final int NO_RCPT_REPLY = 0x8000;
  private static final int NO_DATA_REPLY = 0x1_0000;
  private static final int NO_UNKNOWN_REPLY = 0x2_0000;
  private static final int NO_END_OF_HEADERS_REPLY = 0x4_0000;
  private static final int NO_BODY_REPLY = 0x8_0000;
  private static final int LEADING_SPACE = 0x10_0000;

  /** Everything except refused recipients, which a milter would get, too. */
  private static final int STEPS =
      SKIP_CONNECT
          | SKIP_HELO
          | SKIP_MAIL
          | SKIP_RCPT
          | SKIP_BODY
          | SKIP_HEADERS
          | SKIP_END_OF_HEADERS
          | NO_HEADER_REPLY
          | SKIP_UNKNOWN
          | SKIP_DATA
          | SUPPORTS_SKIP
          | NO_CONNECT_REPLY
          | NO_HELO_REPLY
          | NO_MAIL_REPLY
          | NO_RCPT_REPLY
          | NO_DATA_REPLY
          | NO_UNKNOWN_REPLY
          | NO_END_OF_HEADERS_REPLY
          | NO_BODY_REPLY
          | LEADING_SPACE;

  private static final int BODY_CHUNK_BYTES = 65_535;

  /** Changes of one message. Parts of a new body are limited by the receiver. */
  private static final int CHANGES_MAX = 10_000;

  private final MilterConnection connection;
  private final Map<MilterStage, Set<String>> requestedMacros = new EnumMap<>(MilterStage.class);
  private int version;
  private int steps;
  private MilterReply reply = MilterReply.CONTINUE;

  /**
   * Connects and negotiates the options.
   *
   * @throws IOException if the milter is unavailable or does not support the protocol
   */
  public MilterSession(SocketAddress address) throws IOException {
    this.connection = new MilterConnection(address);
    try {
      negotiate();
    } catch (IOException | RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  private void negotiate() throws IOException {
    connection.write('O', new Data().number(VERSION).number(ACTIONS).number(STEPS));
    MilterPacket options = connection.read();
    if (options.code() != 'O') {
      throw new IOException(
          "the milter replied '" + options.code() + "' to the negotiation of options");
    }
    version = options.number();
    int actions = options.number();
    steps = options.number();
    if (version < VERSION_MIN || version > VERSION) {
      throw new IOException("the milter has protocol version " + version + "; expected 2 to 6");
    }
    if ((actions & ~ACTIONS) != 0) {
      throw new IOException("the milter needs unknown actions 0x" + Integer.toHexString(actions));
    }
    while (options.hasMore()) {
      Optional<MilterStage> stage = MilterStage.of(options.number());
      Set<String> names =
          new TreeSet<>(
              Splitter.on(CharMatcher.anyOf(" ,\t"))
                  .omitEmptyStrings()
                  .splitToList(options.text().strip()));
      stage.ifPresent(known -> requestedMacros.put(known, names));
    }
  }

  /** Returns whether the milter decides about recipients. */
  public boolean decidesAboutRecipients() {
    return (steps & (SKIP_RCPT | NO_RCPT_REPLY)) == 0;
  }

  /**
   * Asks the milter about client, sender and recipients, without a message.
   *
   * @throws IOException if the milter fails or violates the protocol
   */
  public MilterReply checkEnvelope(MilterMessage message) throws IOException {
    envelope(message);
    return reply;
  }

  /**
   * Checks a message. After a final reply, the milter gets no further events.
   *
   * @param content header section, empty line and body
   * @param changes receiver of the changes that the milter requests
   * @throws IOException if the milter fails or violates the protocol
   */
  public MilterReply check(MilterMessage message, InputStream content, MilterChanges changes)
      throws IOException {
    envelope(message);
    if (version > 3) {
      macros(MilterStage.DATA, message.macros());
      event('T', new Data(), SKIP_DATA, NO_DATA_REPLY);
    }
    BufferedInputStream input = new BufferedInputStream(content);
    headers(message, input);
    body(input);
    if (reply.isFinal()) {
      return reply;
    }
    macros(MilterStage.END_OF_MESSAGE, message.macros());
    connection.write('E', new Data());
    return changes(changes);
  }

  private void envelope(MilterMessage message) throws IOException {
    Map<String, String> macros = message.macros();
    macros(MilterStage.CONNECT, macros);
    boolean v4 = message.clientAddress() instanceof Inet4Address;
    event(
        'C',
        new Data()
            .text(message.clientName())
            .octet(v4 ? '4' : '6')
            .port(0)
            .text(
                Splitter.on('%')
                    .limit(2)
                    .splitToList(message.clientAddress().getHostAddress())
                    .getFirst()),
        SKIP_CONNECT,
        NO_CONNECT_REPLY);
    macros(MilterStage.HELO, macros);
    event('H', new Data().text(message.helo()), SKIP_HELO, NO_HELO_REPLY);
    macros(MilterStage.MAIL, macros);
    event('M', path(message.sender()), SKIP_MAIL, NO_MAIL_REPLY);
    for (String recipient : message.recipients()) {
      Map<String, String> more = new LinkedHashMap<>(macros);
      more.put("{rcpt_addr}", recipient);
      more.put("{rcpt_host}", recipient.substring(recipient.lastIndexOf('@') + 1));
      more.put("{rcpt_mailer}", "smtp");
      macros(MilterStage.RCPT, more);
      boolean before = reply.isFinal();
      event('R', path(recipient), SKIP_RCPT, NO_RCPT_REPLY);
      if (reply.isFinal() && !before) {
        reply = reply.about(recipient);
      }
    }
  }

  private static Data path(String address) {
    return new Data().text("<" + address + ">");
  }

  /** Sends the macros of a stage. A milter gets them even if it skips the event. */
  private void macros(MilterStage stage, Map<String, String> macros) throws IOException {
    if (reply.isFinal()) {
      return;
    }
    Data data = new Data().octet(stage.command());
    Set<String> requested = requestedMacros.get(stage);
    macros.forEach((name, value) -> {
      if (requested == null || requested.contains(name) || requested.contains(bare(name))) {
        data.text(name).text(value);
      }
    });
    connection.write('D', data);
  }

  private static String bare(String macro) {
    return macro.startsWith("{") ? macro.substring(1, macro.length() - 1) : macro;
  }

  private void event(char command, Data data, int skip, int noReply) throws IOException {
    if (reply.isFinal() || (steps & skip) != 0) {
      return;
    }
    connection.write(command, data);
    if ((steps & noReply) == 0) {
      reply = reply(connection.read());
    }
  }

  private static MilterReply reply(MilterPacket packet) throws IOException {
    return switch (packet.code()) {
      case 'c' -> MilterReply.CONTINUE;
      case 's' -> MilterReply.of(Action.SKIP);
      case 'a' -> MilterReply.of(Action.ACCEPT);
      case 'r' -> MilterReply.of(Action.REJECT);
      case 't', 'f', '4' -> MilterReply.of(Action.TEMPFAIL);
      case 'd' -> MilterReply.of(Action.DISCARD);
      case 'y' -> {
        String text = packet.text();
        yield MilterReply.parse(text)
            .orElseThrow(() -> new IOException("the milter sent an invalid SMTP reply: " + text));
      }
      default -> throw new IOException("the milter sent an unknown reply '" + packet.code() + "'");
    };
  }

  /** Sends the header section as it was received, so that milters can verify signatures. */
  private void headers(MilterMessage message, BufferedInputStream input) throws IOException {
    for (byte[] field = field(input); field.length > 0; field = field(input)) {
      int colon = 0;
      while (colon < field.length && field[colon] != ':') {
        colon++;
      }
      if (colon == field.length) {
        continue;
      }
      int nameEnd = colon;
      while (nameEnd > 0 && field[nameEnd - 1] <= ' ') {
        nameEnd--;
      }
      int value = colon + 1;
      if ((steps & LEADING_SPACE) == 0 && value < field.length && field[value] == ' ') {
        value++;
      }
      event(
          'L',
          new Data()
              .text(Arrays.copyOf(field, nameEnd))
              .text(Arrays.copyOfRange(field, value, field.length)),
          SKIP_HEADERS,
          NO_HEADER_REPLY);
    }
    macros(MilterStage.END_OF_HEADERS, message.macros());
    event('N', new Data(), SKIP_END_OF_HEADERS, NO_END_OF_HEADERS_REPLY);
  }

  /**
   * Reads a header field with LF instead of CRLF between its lines, as milters expect it. Returns
   * an empty array at the end of the section.
   */
  private static byte[] field(BufferedInputStream input) throws IOException {
    ByteArrayOutputStream field = new ByteArrayOutputStream();
    while (true) {
      int b = input.read();
      while (b >= 0 && b != '\n') {
        if (b != '\r') {
          field.write(b);
        }
        b = input.read();
      }
      if (b < 0 || field.size() == 0) {
        return field.toByteArray();
      }
      input.mark(1);
      int next = input.read();
      input.reset();
      if (next != ' ' && next != '\t') {
        return field.toByteArray();
      }
      field.write('\n');
    }
  }

  private void body(InputStream input) throws IOException {
    byte[] chunk = new byte[BODY_CHUNK_BYTES];
    while (!reply.isFinal() && reply.action() != Action.SKIP && (steps & SKIP_BODY) == 0) {
      int length = input.readNBytes(chunk, 0, chunk.length);
      if (length == 0) {
        return;
      }
      connection.write('B', chunk, length);
      if ((steps & NO_BODY_REPLY) == 0) {
        reply = reply(connection.read());
      }
    }
  }

  /** Reads the changes and the decision at the end of a message. */
  private MilterReply changes(MilterChanges changes) throws IOException {
    int count = 0;
    while (true) {
      MilterPacket packet = connection.read();
      switch (packet.code()) {
        case 'h' -> changes.addHeader(packet.text(), packet.text());
        case 'i' -> changes.insertHeader(packet.number(), packet.text(), packet.text());
        case 'm' -> changes.changeHeader(packet.number(), packet.text(), packet.text());
        case 'b' -> changes.replaceBody(packet.bytes());
        case 'e' -> changes.changeSender(packet.text());
        case '+', '2' -> changes.addRecipient(packet.text());
        case '-' -> changes.removeRecipient(packet.text());
        case 'q' -> changes.quarantine(packet.text());
        default -> {
          reply = reply(packet);
          return reply;
        }
      }
      if (packet.code() != 'b' && ++count > CHANGES_MAX) {
        throw new IOException("the milter requested more than " + CHANGES_MAX + " changes");
      }
    }
  }

  /** Ends the session. */
  @Override
  public void close() {
    try (connection) {
      connection.write('A', new Data());
      connection.write('Q', new Data());
      connection.flush();
    } catch (IOException e) {
      // The milter has ended the connection after its reply, which stays valid.
    }
  }
}
