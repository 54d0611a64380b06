package io.mailraft.policy.milter;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;

/** Packet from a milter. Its fields are read one after the other. */
final class MilterPacket {
  private final char code;
  private final ByteBuffer data;

  /**
   * @param code code of the reply
   * @param data everything after the code
   */
  MilterPacket(char code, byte[] data) {
    this.code = code;
    this.data = ByteBuffer.wrap(data);
  }

  char code() {
    return code;
  }

  boolean hasMore() {
    return data.hasRemaining();
  }

  /** Reads a number of 32 bits. */
  int number() throws IOException {
    if (data.remaining() < Integer.BYTES) {
      throw incomplete();
    }
    return data.getInt();
  }

  /** Reads a text that ends with NUL. */
  String text() throws IOException {
    int start = data.position();
    while (data.hasRemaining()) {
      if (data.get() == 0) {
        return new String(data.array(), start, data.position() - start - 1, UTF_8);
      }
    }
    throw incomplete();
  }

  /** Reads all remaining bytes. */
  byte[] bytes() {
    byte[] rest = new byte[data.remaining()];
    data.get(rest);
    return rest;
  }

  private IOException incomplete() {
    return new IOException("incomplete packet '" + code + "' from the milter");
  }
}
