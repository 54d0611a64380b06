package io.mailraft.queue.peer;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.mailraft.api.Baseline;
import io.mailraft.api.link.AnswerFrame;
import io.mailraft.api.link.CallFrame;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.apache.ratis.thirdparty.io.grpc.Drainable;
import org.apache.ratis.thirdparty.io.grpc.KnownLength;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * gRPC method between nodes: a stream of calls in one direction, and of replies and claims in the
 * other.
 *
 * <p>The method is on the Raft port, next to the services of Ratis. So it uses their address, TLS
 * and gRPC library.
 */
final class PeerProtocol {
  static final String SERVICE = Baseline.name("Link");

  /** Largest frame, in bytes: a record with one chunk, with a reserve. */
  static final int FRAME_BYTES_MAX = 16 << 20;

  static final MethodDescriptor<CallFrame, AnswerFrame> OPEN =
      MethodDescriptor.<CallFrame, AnswerFrame>newBuilder()
          .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
          .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, "Open"))
          .setRequestMarshaller(new Frames<>(CallFrame.parser()))
          .setResponseMarshaller(new Frames<>(AnswerFrame.parser()))
          .build();

  private PeerProtocol() {}

  /**
   * Marshaller for the Protocol Buffers of this program. The gRPC inside Ratis brings another
   * version of them.
   */
  private record Frames<M extends MessageLite>(Parser<M> parser)
      implements MethodDescriptor.Marshaller<M> {
    @Override
    public InputStream stream(M message) {
      return new FrameStream(message.toByteArray());
    }

    @Override
    public M parse(InputStream stream) {
      try {
        CodedInputStream in = CodedInputStream.newInstance(bytes(stream));
        in.setSizeLimit(FRAME_BYTES_MAX);
        return parser.parseFrom(in);
      } catch (InvalidProtocolBufferException e) {
        throw Status.INVALID_ARGUMENT
            .withDescription("invalid frame")
            .withCause(e)
            .asRuntimeException();
      } catch (IOException e) {
        throw Status.UNAVAILABLE
            .withDescription("the stream failed")
            .withCause(e)
            .asRuntimeException();
      }
    }

    /** Reads a frame into an array of its size, which gRPC knows. */
    private static byte[] bytes(InputStream stream) throws IOException {
      if (!(stream instanceof KnownLength)) {
        return stream.readAllBytes();
      }
      byte[] bytes = new byte[stream.available()];
      if (stream.readNBytes(bytes, 0, bytes.length) < bytes.length) {
        throw new EOFException("a frame is shorter than its declared length");
      }
      return bytes;
    }
  }

  /** Frame that is copied only once, into the buffers of gRPC. */
  private static final class FrameStream extends ByteArrayInputStream
      implements Drainable, KnownLength {
    FrameStream(byte[] frame) {
      super(frame);
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      return Math.toIntExact(transferTo(target));
    }
  }
}
