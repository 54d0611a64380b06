package io.mailraft.ingress.http.v1;

import io.mailraft.http.server.ApiError;
import io.mailraft.http.server.HttpCall;
import java.io.IOException;

/** Response to a batch. Results can be added by several threads. */
public interface BatchResponse {
  /** Adds the result of an accepted message. */
  void accepted(int index, MessageSubmitter.Submitted submitted) throws IOException;

  /** Adds the result of a rejected message. */
  void refused(int index, ApiError apiError) throws IOException;

  /** Sends all results. Must be called after the last result was added. */
  void send(HttpCall exchange) throws IOException;
}
