package io.mailraft.delivery.dns;

import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.xbill.DNS.Header;
import org.xbill.DNS.Type;
import org.xbill.DNS.io.DefaultIoClientFactory;
import org.xbill.DNS.io.IoClientFactory;
import org.xbill.DNS.io.TcpIoClient;
import org.xbill.DNS.io.UdpIoClient;

/**
 * Checks answers before dnsjava parses them. It makes an object of each bit in a bitmap of types,
 * and of each name in some rare records, so that 64 KiB can become 25 MiB. It also follows any
 * number of compression pointers, which can take a second for one answer.
 */
final class AnswerScreen implements IoClientFactory {
  private static final Logger LOG = LoggerFactory.getLogger(AnswerScreen.class);

  /** Limit of the set bits in the bitmaps of an answer. Usual ones have a few dozen. */
  private static final int TYPE_BITS_MAX = 1000;

  /** Limit of the labels and pointers in all names of an answer. Usual ones have a few hundred. */
  private static final int NAME_STEPS_MAX = 100_000;

  /** Types that are parsed besides that of the question. */
  private static final Set<Integer> NEEDED =
      Set.of(
          Type.CNAME,
          Type.DNAME,
          Type.NS,
          Type.SOA,
          Type.OPT,
          Type.DS,
          Type.DNSKEY,
          Type.RRSIG,
          Type.NSEC,
          Type.NSEC3);

  /** A type for private use (RFC 6895 3.1), whose data dnsjava keeps as bytes. */
  private static final char OPAQUE = 65_280;

  private static final int POINTER = 0xc0;
  private static final int POINTER_OFFSET = 0x3fff;

  private final IoClientFactory clients = new DefaultIoClientFactory();

  @Override
  public TcpIoClient createOrGetTcpClient() {
    return (local, remote, query, data, timeout) ->
        TcpQuery.send(remote, data, timeout)
            .thenApply(answer -> screen(answer, query.getQuestion().getType()));
  }

  @Override
  public UdpIoClient createOrGetUdpClient() {
    return (local, remote, query, data, max, timeout) ->
        clients
            .createOrGetUdpClient()
            .sendAndReceiveUdp(local, remote, query, data, max, timeout)
            .thenApply(answer -> screen(answer, query.getQuestion().getType()));
  }

  /** Returns the answer to a question of this type, changed in place. */
  static byte[] screen(byte[] answer, int asked) {
    try {
      screenRecords(ByteBuffer.wrap(answer), asked);
    } catch (BufferUnderflowException e) {
      // The parser stops at the same record, and knows whether the answer may be incomplete.
      LOG.debug("DNS answer ends within a record", e);
    }
    return answer;
  }

  private static void screenRecords(ByteBuffer in, int asked) {
    int questions = take(in, Header.LENGTH).getChar(4);
    int steps = 0;
    for (int i = 0; i < questions; i++) {
      steps = addName(steps, in, in.position());
      skipName(in);
      take(in, 4);
    }
    int bits = 0;
    while (in.hasRemaining()) {
      steps = addName(steps, in, in.position());
      skipName(in);
      // Type, class and TTL.
      ByteBuffer fields = take(in, 8);
      ByteBuffer data = take(in, in.getChar());
      int type = fields.getChar(0);
      for (int offset : nameOffsets(type, data)) {
        steps = addName(steps, in, in.position() - data.limit() + offset);
      }
      if (type == Type.NSEC || type == Type.NSEC3) {
        bits += typeBits(type, data);
      } else if (type != asked && !NEEDED.contains(type)) {
        fields.putChar(0, OPAQUE);
      }
      if (bits > TYPE_BITS_MAX) {
        throw new CompletionException(new IOException("DNSSEC: too many types in NSEC records"));
      }
    }
  }

  /** Returns where names begin in the data of the types that are parsed. */
  private static List<Integer> nameOffsets(int type, ByteBuffer data) {
    if (!data.hasRemaining()) {
      return List.of();
    }
    return switch (type) {
      case Type.CNAME, Type.DNAME, Type.NS, Type.PTR, Type.NSEC -> List.of(0);
      case Type.MX -> List.of(2);
      case Type.RRSIG -> List.of(18);
      case Type.SOA -> {
        ByteBuffer rest = data.duplicate();
        skipName(rest);
        yield List.of(0, rest.position());
      }
      default -> List.of();
    };
  }

  /** Returns the sum of earlier steps and the labels and pointers of the name at an index. */
  private static int addName(int earlier, ByteBuffer answer, int start) {
    int steps = earlier;
    int at = start;
    while (at + 1 < answer.limit() && answer.get(at) != 0) {
      if (++steps > NAME_STEPS_MAX) {
        throw new CompletionException(
            new IOException("too many labels in the names of the answer"));
      }
      int length = Byte.toUnsignedInt(answer.get(at));
      at = length >= POINTER ? answer.getChar(at) & POINTER_OFFSET : at + 1 + length;
    }
    return steps;
  }

  /** Counts the set bits of a bitmap, including those of its block headers. */
  private static int typeBits(int type, ByteBuffer data) {
    if (!data.hasRemaining()) {
      return 0;
    }
    if (type == Type.NSEC) {
      skipName(data);
    } else {
      // Parameters, salt and next hash (RFC 5155 3.2).
      take(data, 4);
      take(data, Byte.toUnsignedInt(data.get()));
      take(data, Byte.toUnsignedInt(data.get()));
    }
    int bits = 0;
    while (data.hasRemaining()) {
      bits += Integer.bitCount(Byte.toUnsignedInt(data.get()));
    }
    return bits;
  }

  private static void skipName(ByteBuffer in) {
    int length;
    do {
      length = Byte.toUnsignedInt(in.get());
      take(in, length >= POINTER ? 1 : length);
    } while (length > 0 && length < POINTER);
  }

  /** Advances the position, and returns the bytes that it has passed. */
  private static ByteBuffer take(ByteBuffer in, int bytes) {
    if (bytes > in.remaining()) {
      throw new BufferUnderflowException();
    }
    ByteBuffer taken = in.slice(in.position(), bytes);
    in.position(in.position() + bytes);
    return taken;
  }
}
