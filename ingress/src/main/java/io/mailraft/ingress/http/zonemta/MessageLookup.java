package io.mailraft.ingress.http.zonemta;

import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.mail.InputException;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.OpenMessage;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.query.QueueBrowser;

/** Lookup of the message of a request path. */
final class MessageLookup {
  private MessageLookup() {}

  /**
   * Returns the open message with the {@code id} of the path.
   *
   * @throws ApiException if there is no such message
   */
  static OpenMessage find(HttpCall exchange, QueueBrowser browser) throws ApiException {
    return browser.message(id(exchange)).orElseThrow(() -> notFound(exchange.path("id")));
  }

  /**
   * Returns the open message with the {@code id} of the path, to change its deliveries.
   *
   * @throws ApiException if there is no such message, or the client may not change it
   */
  static OpenMessage findForOperation(HttpCall exchange, QueueAccess access, String action)
      throws ApiException, QueueException {
    return find(exchange, access.operable(exchange, id(exchange), action));
  }

  private static MessageId id(HttpCall exchange) throws ApiException {
    String text = exchange.path("id");
    try {
      return MessageId.parse(text);
    } catch (IllegalArgumentException e) {
      ApiException exception = notFound(text);
      exception.initCause(e);
      throw exception;
    }
  }

  private static ApiException notFound(String id) {
    return new ApiException(
        HttpStatus.NOT_FOUND,
        "NotFound",
        "open message "
            + InputException.quoted(id)
            + " not found: the id is unknown, or all deliveries are finished");
  }
}
