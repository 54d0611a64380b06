package io.mailraft.delivery.content;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.ContentWork;
import io.mailraft.delivery.MessageContentReader.OpenContent;
import io.mailraft.mail.mime.SevenBitConverter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;

/** Body that is converted while it is read. */
final class ConvertedBody implements OpenContent {
  /** Bytes that are converted at once. The result can be three times as long. */
  private static final int SLICE_BYTES = 64 << 10;

  private final OpenContent body;
  private final SevenBitConverter converter;
  private final ContentWork work;
  private final Claim claim;
  private final LargeHeaderPermit permit;
  private byte[] chunk = new byte[0];
  private int offset;
  private boolean ended;

  ConvertedBody(
      OpenContent body,
      SevenBitConverter converter,
      ContentWork work,
      Claim claim,
      LargeHeaderPermit permit) {
    this.body = body;
    this.converter = converter;
    this.work = work;
    this.claim = claim;
    this.permit = permit;
  }

  @Override
  public byte[] next() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream(SLICE_BYTES);
    while (out.size() == 0 && !ended) {
      if (offset == chunk.length) {
        chunk = body.next();
        offset = 0;
      }
      permit.acquireFor(converter.partHeaderBytes());
      ended = work.run(claim, "conversion", () -> convertSlice(out));
    }
    return out.toByteArray();
  }

  /** Converts the next slice of the chunk. Returns whether the body has ended. */
  private boolean convertSlice(ByteArrayOutputStream out) throws IOException {
    if (chunk.length == 0) {
      converter.end(out);
      return true;
    }
    int count = Math.min(SLICE_BYTES, chunk.length - offset);
    converter.write(chunk, offset, count, out);
    offset += count;
    return false;
  }

  @Override
  public void close() {
    body.close();
  }
}
