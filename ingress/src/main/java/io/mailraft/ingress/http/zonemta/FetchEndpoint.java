package io.mailraft.ingress.http.zonemta;

import com.linecorp.armeria.common.MediaType;
import io.mailraft.http.server.BlockingCalls;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.queue.model.OpenMessage;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.query.QueueBrowser;
import io.mailraft.queue.replica.MessageContent;
import java.io.IOException;
import java.io.OutputStream;
import java.util.OptionalLong;

/** GET /fetch/{id}: returns a stored message, or only its body with {@code ?body=yes}. */
record FetchEndpoint(QueueAccess access) implements BlockingCalls.Call {
  private static final MediaType RFC822 = MediaType.create("message", "rfc822");

  @Override
  public void serve(HttpCall exchange) throws IOException, QueueException {
    QueueBrowser browser = access.browser(exchange);
    OpenMessage message = MessageLookup.find(exchange, browser);
    access.beginContentRead(exchange, message);
    boolean bodyOnly = exchange.query("body").filter("yes"::equalsIgnoreCase).isPresent();
    long skip = bodyOnly ? StoredHeader.length(browser.content(message.id())) : 0;
    MessageContent content = browser.content(message.id());
    byte[] chunk = content.next();
    exchange.hold(chunk.length);
    // After this line an error can only abort the response, which is then shorter than its
    // Content-Length.
    OutputStream out = exchange.stream(RFC822, OptionalLong.of(message.contentBytes() - skip));
    while (chunk.length > 0) {
      exchange.hold(chunk.length);
      int from = (int) Math.min(skip, chunk.length);
      skip -= from;
      out.write(chunk, from, chunk.length - from);
      chunk = content.next();
    }
    out.close();
  }
}
