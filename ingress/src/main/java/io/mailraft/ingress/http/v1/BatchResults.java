package io.mailraft.ingress.http.v1;

import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import io.mailraft.http.server.ApiError;
import io.mailraft.http.server.HttpCall;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.runtime.json.Json;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.OptionalLong;

/**
 * Results of a batch. Results are spooled in any order and sent in the order of the messages. They
 * do not fit into memory, because a batch can have millions of recipients and the results list all
 * of them. Thread-safe.
 */
final class BatchResults implements BatchResponse {
  private static final byte[] END = "]}\n".getBytes(StandardCharsets.UTF_8);

  private final SpoolFile spool;
  private final long[] offsets;
  private final int[] lengths;
  private int accepted;
  private int refused;

  /**
   * @param spool file for the results; used by this object only
   * @param count number of messages in the batch
   */
  BatchResults(SpoolFile spool, int count) {
    this.spool = spool;
    this.offsets = new long[count];
    this.lengths = new int[count];
  }

  @Override
  public void accepted(int index, MessageSubmitter.Submitted submitted) throws IOException {
    byte[] result =
        Json.bytes(Json.of(MessagesEndpoint.Accepted.of(HttpStatus.ACCEPTED.code(), submitted)));
    synchronized (this) {
      add(index, result);
      accepted++;
    }
  }

  @Override
  public void refused(int index, ApiError apiError) throws IOException {
    String item = "messages[" + index + "]";
    byte[] result =
        Json.bytes(
            Json.of(
                ProblemDetails.document(
                    apiError,
                    "/v1/messages/batch#" + item,
                    apiError.path().map(path -> item + "." + path))));
    synchronized (this) {
      add(index, result);
      refused++;
    }
  }

  private void add(int index, byte[] result) throws IOException {
    offsets[index] = spool.size();
    lengths[index] = result.length;
    spool.write(result, 0, result.length);
  }

  @Override
  public synchronized void send(HttpCall exchange) throws IOException {
    byte[] begin =
        ("{\"accepted\":" + accepted + ",\"refused\":" + refused + ",\"results\":[")
            .getBytes(StandardCharsets.UTF_8);
    int commas = Math.max(0, lengths.length - 1);
    long length = begin.length + Arrays.stream(lengths).asLongStream().sum() + commas + END.length;
    // After this line an error can only abort the response, which is then shorter than its
    // Content-Length.
    OutputStream out = exchange.stream(MediaType.JSON_UTF_8, OptionalLong.of(length));
    out.write(begin);
    for (int i = 0; i < lengths.length; i++) {
      if (i > 0) {
        out.write(',');
      }
      try (InputStream result = spool.read(offsets[i], lengths[i])) {
        result.transferTo(out);
      }
    }
    out.write(END);
    out.close();
  }
}
