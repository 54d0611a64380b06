package io.mailraft.config.hook;

import java.net.URI;
import java.util.List;

/**
 * Application that decides about mail by HTTP.
 *
 * @param events what the application decides about
 */
public record HttpHookConfig(
    String name,
    URI url,
    Format format,
    List<Event> events,
    HookLimits limits,
    SecretHeaders secretHeaders) {
  public HttpHookConfig {
    events = List.copyOf(events);
  }

  /** Form of requests and answers. */
  public enum Format {
    /** Requests and answers in JSON. */
    JSON,
    /** Requests of ZoneMTA's plugins http-auth and http-config. */
    ZONEMTA
  }

  /** What an application decides about. */
  public enum Event {
    CONNECT,
    AUTH,
    SENDER,
    RECIPIENT,
    HEADERS,
    ROUTE,
    ATTEMPT,
    OUTCOME
  }
}
