package io.mailraft.policy.scan;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.CharMatcher;
import io.mailraft.config.hook.ContentCheck.Rspamd;
import io.mailraft.config.value.HttpUrls;
import io.mailraft.plugin.Client;
import io.mailraft.plugin.Content;
import io.mailraft.plugin.Message;
import io.mailraft.runtime.tls.HttpClients;
import io.mailraft.security.secrets.StoredSecrets;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.OptionalLong;

/** Scanner that sends messages to a worker of rspamd by HTTP. */
final class RspamdScanner implements Scanner {
  /** Replies name each rule that matched. */
  private static final int REPLY_BYTES_MAX = 4 << 20;

  private static final int BODY_PART_BYTES = 64 << 10;
  private static final int ERROR_CHARS_MAX = 200;

  private static final CharMatcher NOT_ASCII = CharMatcher.inRange(' ', '~').negate();

  private final URI url;
  private final Rspamd config;
  private final StoredSecrets secrets;
  private final HttpClient http;

  RspamdScanner(HttpClients clients, Rspamd config, StoredSecrets secrets) {
    this.config = config;
    this.secrets = secrets;
    String base = config.url().toString();
    this.url = URI.create((base.endsWith("/") ? base : base + "/") + "checkv2");
    this.http = clients.builder().build();
  }

  @Override
  public ScanResult scan(Message message, Content content, MessageEdits edits)
      throws IOException, InterruptedException {
    HttpResponse<InputStream> response = response(request(message, content));
    try (InputStream body = response.body()) {
      if (response.statusCode() != 200) {
        throw new IOException(
            "rspamd returned status "
                + response.statusCode()
                + ": "
                + new String(body.readNBytes(ERROR_CHARS_MAX), UTF_8));
      }
      OptionalLong newBody = response.headers().firstValueAsLong("Message-Offset");
      byte[] reply =
          body.readNBytes((int) Math.min(newBody.orElse(Long.MAX_VALUE), REPLY_BYTES_MAX + 1));
      if (reply.length > REPLY_BYTES_MAX) {
        throw new IOException("the reply of rspamd has more than " + REPLY_BYTES_MAX + " bytes");
      }
      ScanResult result = new RspamdReply(edits).read(reply);
      if (newBody.isPresent()) {
        replaceBody(body, edits);
      }
      return result;
    }
  }

  private HttpResponse<InputStream> response(HttpRequest request)
      throws IOException, InterruptedException {
    try {
      return http.send(request, BodyHandlers.ofInputStream());
    } catch (ConnectException e) {
      // The exception of the client has no text.
      throw new IOException(
          "cannot connect to " + HttpUrls.withoutCredentials(config.url().toString()), e);
    } catch (IOException | NumberFormatException e) {
      Throwable failure = HttpClients.withoutAnswer(e);
      throw new IOException(failure.getMessage(), failure);
    }
  }

  private static void replaceBody(InputStream body, MessageEdits edits) throws IOException {
    byte[] part = body.readNBytes(BODY_PART_BYTES);
    do {
      edits.replaceBody(part);
      part = body.readNBytes(BODY_PART_BYTES);
    } while (part.length > 0);
  }

  private HttpRequest request(Message message, Content content) throws IOException {
    Client client = message.client();
    HttpRequest.Builder request =
        HttpRequest.newBuilder(url)
            .header("From", ascii(message.sender()))
            .header("IP", client.address().getHostAddress())
            .header("Queue-Id", message.id())
            .header("Flags", "milter,body_block");
    message.recipients().forEach(recipient -> request.header("Rcpt", ascii(recipient)));
    if (!client.helo().isEmpty()) {
      request.header("Helo", ascii(client.helo()));
    }
    if (!client.account().isEmpty()) {
      request.header("User", ascii(client.account()));
    }
    config.headers().forEach(request::setHeader);
    secrets.values(config.secretHeaders()).forEach(request::setHeader);
    return request
        .POST(
            HttpRequest.BodyPublishers.ofInputStream(() -> {
              try {
                return content.openMessage();
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            }))
        .build();
  }

  /** Header fields of HTTP are in ASCII. */
  private static String ascii(String text) {
    return NOT_ASCII.replaceFrom(text, '?');
  }

  @Override
  public void close() {
    http.shutdownNow();
  }
}
