package io.mailraft.ingress.http.resend;

import io.mailraft.http.server.HttpCall;
import io.mailraft.queue.model.MessageId;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Ids in the form that a client can read. Resend's library for .NET accepts only UUIDs. All other
 * clients get the ids that the commands, the events and the other APIs use.
 */
public final class ResendIds {
  /** The end of the UUID of a message. The 18 digits of the id precede it. */
  private static final String PADDING = "00-000000000000";

  private static final int UUID_CHARS = 36;

  private ResendIds() {}

  /** Returns the id of a message for the client of a call. */
  static String ofMessage(HttpCall exchange, MessageId id) {
    return needsUuids(exchange) ? uuid(id) : id.toString();
  }

  /**
   * Returns the message that an id of either form names.
   *
   * @throws IllegalArgumentException if the text has neither form
   */
  static MessageId message(String text) {
    return MessageId.parse(
        text.length() == UUID_CHARS && text.endsWith(PADDING)
            ? text.substring(0, UUID_CHARS - PADDING.length()).replace("-", "")
            : text);
  }

  /** Returns the id of a domain for the client of a call. */
  public static String ofDomain(HttpCall exchange, String name) {
    return needsUuids(exchange) ? uuid(name) : name;
  }

  /** Returns the domain among some names that has a UUID. Any other text is a name already. */
  public static String domain(String text, Stream<String> names) {
    return text.length() == UUID_CHARS
        ? names.filter(name -> uuid(name).equals(text)).findFirst().orElse(text)
        : text;
  }

  private static String uuid(MessageId id) {
    return new UUID(id.stem(), (long) id.shard() << (Long.SIZE - Byte.SIZE)).toString();
  }

  private static String uuid(String domain) {
    return UUID.nameUUIDFromBytes(domain.getBytes(StandardCharsets.UTF_8)).toString();
  }

  private static boolean needsUuids(HttpCall exchange) {
    String agent = exchange.header("user-agent").orElse("");
    return agent.contains("resend-sdk/") && agent.contains("dotnet/");
  }
}
