package io.mailraft.queue.model;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;

/**
 * Part of the content of a message, in the form in which it is replicated and stored. The accepting
 * node compresses it once, and only its readers decompress it. Apply copies the bytes, so replicas
 * agree even if their libraries differ (I8).
 *
 * <p>A frame that cannot be decompressed fails only the attempts of its message. The size of a
 * frame depends on its content, and TLS between the nodes does not hide the size.
 *
 * @param compressed whether the bytes are a Zstandard frame (RFC 8878) with the size and the
 *     checksum of its content
 */
public record Chunk(ByteString bytes, boolean compressed) {
  /**
   * Largest content of a chunk, and so of a message in a single record, in bytes.
   *
   * <p>With chunks of 1 MiB, 50 large messages at a time would not fit a heap of 256 MiB.
   */
  public static final int BYTES_MAX = 256 << 10;

  /** Smaller chunks would save less than a page of the disk. */
  private static final int COMPRESSED_FROM_BYTES = 4 << 10;

  private static final int LEVEL = 1;

  /** Idle codecs. A new one queries the processor, which is slow in a virtual machine. */
  private static final BlockingQueue<Codec> CODECS =
      new ArrayBlockingQueue<>(Runtime.getRuntime().availableProcessors() + 1);

  /** Native contexts and a buffer, for one thread at a time. */
  private static final class Codec implements AutoCloseable {
    final ZstdCompressCtx compressor = new ZstdCompressCtx().setLevel(LEVEL).setChecksum(true);
    final ZstdDecompressCtx decompressor = new ZstdDecompressCtx();
    final byte[] frame = new byte[Math.toIntExact(Zstd.compressBound(BYTES_MAX))];

    static Codec take() {
      return Objects.requireNonNullElseGet(CODECS.poll(), Codec::new);
    }

    @Override
    public void close() {
      if (!CODECS.offer(this)) {
        compressor.close();
        decompressor.close();
      }
    }
  }

  /**
   * Returns the chunk for some content. It is compressed if that saves at least a tenth.
   *
   * @param buffer has the content at its start; it must not be changed afterwards
   * @param length bytes of content, at most {@link #BYTES_MAX}
   */
  public static Chunk of(byte[] buffer, int length) {
    if (length >= COMPRESSED_FROM_BYTES) {
      try (Codec codec = Codec.take()) {
        byte[] frame = codec.frame;
        int size = codec.compressor.compressByteArray(frame, 0, frame.length, buffer, 0, length);
        if (size <= length - length / 10) {
          return new Chunk(ByteString.copyFrom(frame, 0, size), true);
        }
      }
    }
    return new Chunk(UnsafeByteOperations.unsafeWrap(buffer, 0, length), false);
  }

  /** Returns the content; empty if the frame is invalid, or its checksum does not match. */
  public Optional<byte[]> content() {
    byte[] stored = bytes.toByteArray();
    if (!compressed) {
      return Optional.of(stored);
    }
    long size = stored.length == 0 ? -1 : Zstd.getFrameContentSize(stored);
    if (size <= 0 || size > BYTES_MAX) {
      return Optional.empty();
    }
    try (Codec codec = Codec.take()) {
      return Optional.of(codec.decompressor.decompress(stored, (int) size));
    } catch (ZstdException _) {
      return Optional.empty();
    }
  }
}
