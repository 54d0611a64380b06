package io.mailraft.ingress.http.zonemta;

import io.mailraft.http.server.HttpCall;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.queue.query.QueueBrowser;
import io.mailraft.runtime.text.TextForm;
import java.util.Optional;

/** Parameters of calls that return a page of a list. */
final class PageParameters {
  private PageParameters() {}

  /**
   * Returns the parameter {@code limit}, 1 to 1000. The default is 1000.
   *
   * @throws InputException if the parameter is invalid
   */
  static int limit(HttpCall exchange) throws InputException {
    Optional<String> parameter = exchange.query("limit");
    if (parameter.isEmpty()) {
      return QueueBrowser.PAGE_MAX;
    }
    boolean number = TextForm.digits(4).matches(parameter.get());
    int limit = number ? Integer.parseInt(parameter.get()) : 0;
    if (limit < 1 || limit > QueueBrowser.PAGE_MAX) {
      throw new InputException(
          Fault.INVALID_PARAMETER, "limit: must be a number from 1 to " + QueueBrowser.PAGE_MAX);
    }
    return limit;
  }
}
