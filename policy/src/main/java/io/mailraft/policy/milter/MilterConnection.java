package io.mailraft.policy.milter;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mailraft.mail.socket.TcpKeepAlive;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.channels.UnresolvedAddressException;

/**
 * Connection to a milter. Packets consist of their length, a code and data. An interrupt of the
 * thread closes the connection.
 */
final class MilterConnection implements AutoCloseable {
  /** A milter can send new header fields of this size, or parts of a new body. */
  private static final int PACKET_BYTES_MAX = 1 << 20;

  private static final int BUFFER_BYTES = 64 << 10;

  private static final char PROGRESS = 'p';

  private final SocketChannel channel;
  private final DataInputStream input;
  private final DataOutputStream output;

  MilterConnection(SocketAddress address) throws IOException {
    try {
      this.channel = SocketChannel.open(address);
    } catch (UnresolvedAddressException e) {
      throw new IOException("no address found for the host name", e);
    }
    if (address instanceof InetSocketAddress) {
      // Otherwise the last packet of a message can wait 40 ms for an acknowledgement.
      channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
      TcpKeepAlive.enable(channel.socket());
    }
    this.input = new DataInputStream(new BufferedInputStream(Channels.newInputStream(channel)));
    this.output =
        new DataOutputStream(
            new BufferedOutputStream(Channels.newOutputStream(channel), BUFFER_BYTES));
  }

  /** Data of a packet that is being written. */
  static final class Data {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    Data octet(char value) {
      bytes.write(value);
      return this;
    }

    Data port(int value) {
      bytes.write(value >> 8);
      bytes.write(value);
      return this;
    }

    Data number(int value) {
      return port(value >> 16).port(value);
    }

    /** Appends a text and NUL. NUL in the text would end it early, and is left out. */
    Data text(String value) {
      return text(value.getBytes(UTF_8));
    }

    Data text(byte[] value) {
      for (byte b : value) {
        if (b != 0) {
          bytes.write(b);
        }
      }
      bytes.write(0);
      return this;
    }
  }

  /** Writes a packet. It can stay in a buffer until {@link #read} is called. */
  void write(char code, Data data) throws IOException {
    write(code, data.bytes.toByteArray(), data.bytes.size());
  }

  void write(char code, byte[] data, int length) throws IOException {
    output.writeInt(length + 1);
    output.writeByte(code);
    output.write(data, 0, length);
  }

  /** Sends all packets, and waits for the next packet of the milter. */
  MilterPacket read() throws IOException {
    output.flush();
    while (true) {
      int length;
      try {
        length = input.readInt();
      } catch (EOFException e) {
        throw new IOException("the milter closed the connection", e);
      }
      if (length < 1 || length > PACKET_BYTES_MAX) {
        throw new IOException(
            "the milter sent a packet of "
                + Integer.toUnsignedString(length)
                + " bytes; expected 1 to "
                + PACKET_BYTES_MAX);
      }
      char code = (char) input.readUnsignedByte();
      byte[] data = input.readNBytes(length - 1);
      if (data.length < length - 1) {
        throw new IOException("the milter closed the connection within a packet");
      }
      if (code != PROGRESS) {
        return new MilterPacket(code, data);
      }
    }
  }

  void flush() throws IOException {
    output.flush();
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
