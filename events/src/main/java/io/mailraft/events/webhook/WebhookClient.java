package io.mailraft.events.webhook;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.re2j.Pattern;
import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.ClientFactoryOptions;
import com.linecorp.armeria.client.Endpoint;
import com.linecorp.armeria.client.RequestOptions;
import com.linecorp.armeria.client.ResponseTimeoutException;
import com.linecorp.armeria.client.ResponseTimeoutMode;
import com.linecorp.armeria.client.UnprocessedRequestException;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.client.proxy.ProxyConfig;
import com.linecorp.armeria.common.ClosedSessionException;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.RequestHeadersBuilder;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.SessionProtocol;
import com.linecorp.armeria.common.SplitHttpResponse;
import com.linecorp.armeria.common.logging.RequestLogProperty;
import io.mailraft.api.StandardWebhooks;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.Dates;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.delivery.tls.CertificateProblem;
import io.mailraft.events.format.SesEvents;
import io.mailraft.runtime.limit.KeyedPermits;
import io.mailraft.runtime.text.TextForm;
import io.mailraft.runtime.tls.ChainLimits;
import io.mailraft.security.secrets.StoredSecrets;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * HTTP client that sends signed requests to endpoints. Connects only to addresses that {@link
 * EndpointAddresses} has checked, without a proxy, and follows no redirects. Thread-safe; calls
 * block.
 *
 * <p>The client is that of Armeria, because the client of the JDK always resolves the name itself,
 * and could then connect to another address than the checked one.
 */
public final class WebhookClient implements AutoCloseable {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

  /** Shorter than that of common servers. A request could meet the close of the connection. */
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(3);

  private static final int TEXT_BYTES_MAX = 4 << 10;

  /** A session keeps a ticket and certificates outside the heap, which can be 100 KiB. */
  private static final int SESSIONS_MAX = 100;

  /** Requests of all endpoints of accounts at a time, in addition to one for each endpoint. */
  private static final int EXTRA_REQUESTS_MAX = 200;

  /**
   * Parts of errors that accounts must not see or do not need: the system call of Netty's native
   * transport, and the description of a channel, which has the local address of the node.
   */
  private static final Pattern INTERNALS =
      Pattern.compile(
          "^\\w+\\(\\.\\.\\) failed( with error\\(-?[0-9]+\\))?: |^expected: .*reason: | ?(\\(channel: )?\\[id: 0x.*");

  private static final TextForm SECONDS = TextForm.digits(9);

  private final EndpointAddresses addresses;
  private final Function<WebhookConfig, StoredSecrets> secrets;
  private final InstantSource clock;
  private final TrustManagerFactory authorities;
  private final KeyedPermits extraRequests = new KeyedPermits(EXTRA_REQUESTS_MAX);

  /** Created for the first request, because its TLS library takes long to start. */
  @GuardedBy("this")
  private @Nullable ClientFactory factory;

  /**
   * @param refusedNetworks public networks that are closed to the endpoints of accounts
   * @param secrets returns the secrets that an endpoint can use
   * @param authorities authorities that sign the certificates of endpoints
   * @param clock wall clock, for the timestamps of requests
   */
  public WebhookClient(
      DnsResolver dns,
      List<Cidr> refusedNetworks,
      Function<WebhookConfig, StoredSecrets> secrets,
      TrustManagerFactory authorities,
      InstantSource clock) {
    this.addresses = new EndpointAddresses(dns, refusedNetworks);
    this.secrets = secrets;
    this.clock = clock;
    this.authorities = authorities;
  }

  private synchronized ClientFactory factory() {
    ClientFactory existing = factory;
    if (existing == null) {
      existing =
          ClientFactory.builder()
              .connectTimeout(CONNECT_TIMEOUT)
              .idleTimeout(IDLE_TIMEOUT)
              .proxyConfig(ProxyConfig.direct())
              .option(
                  ClientFactoryOptions.CHANNEL_PIPELINE_CUSTOMIZER,
                  pipeline -> pipeline.addFirst(new ResponseLimit()))
              .tlsCustomizer(tls ->
                  tls.trustManager(new ChainLimits(authorities)).sessionCacheSize(SESSIONS_MAX))
              .build();
      factory = existing;
    }
    return existing;
  }

  /** Returns the permits for parallel requests of the endpoints of accounts, by account. */
  KeyedPermits extraRequests() {
    return extraRequests;
  }

  /** Sends a request and waits for the response, for at most the timeout of the endpoint. */
  WebhookResponse send(WebhookConfig endpoint, WebhookRequest request) throws InterruptedException {
    long start = System.nanoTime();
    String problem;
    try {
      HttpRequest signed =
          HttpRequest.of(headers(endpoint, request), HttpData.wrap(body(endpoint, request)));
      return send(endpoint, signed, start);
    } catch (IOException e) {
      problem = String.valueOf(e.getMessage());
    } catch (ExecutionException e) {
      problem =
          switch (e.getCause()) {
            case ResponseTimeoutException _ ->
                "no response within " + endpoint.timeout().toSeconds() + " s";
            case ClosedSessionException _ ->
                "connection closed without a valid response; the header fields of a response can have"
                    + " 8,192 bytes";
            case null, default -> INTERNALS.matcher(CertificateProblem.describe(e)).replaceAll("");
          };
    }
    return new WebhookResponse(0, problem, "", Optional.empty(), since(start));
  }

  private static Duration since(long startNanos) {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  private byte[] body(WebhookConfig endpoint, WebhookRequest request) throws IOException {
    if (endpoint.format() != WebhookConfig.Format.MAILGUN) {
      return request.body();
    }
    String name = endpoint.secrets().getFirst();
    String secret = secrets.apply(endpoint).text(name).strip();
    if (secret.length() < MailgunSignature.SECRET_CHARS_MIN) {
      throw new IOException(
          "secret %s is too short; store at least %d characters"
              .formatted(name, MailgunSignature.SECRET_CHARS_MIN));
    }
    return MailgunSignature.body(request.body(), secret, clock.instant().getEpochSecond());
  }

  private RequestHeaders headers(WebhookConfig endpoint, WebhookRequest request)
      throws IOException {
    URI url = endpoint.url();
    String path = url.getRawPath() == null || url.getRawPath().isEmpty() ? "/" : url.getRawPath();
    long seconds = clock.instant().getEpochSecond();
    RequestHeadersBuilder headers =
        RequestHeaders.builder(
                HttpMethod.POST, url.getRawQuery() == null ? path : path + "?" + url.getRawQuery())
            .contentType(request.type())
            .set(HttpHeaderNames.USER_AGENT, "mailraft")
            .set(StandardWebhooks.ID, request.id())
            .set(StandardWebhooks.TIMESTAMP, String.valueOf(seconds));
    if (!endpoint.secrets().isEmpty() && endpoint.format() != WebhookConfig.Format.MAILGUN) {
      headers.set(
          StandardWebhooks.SIGNATURE,
          StandardWebhooks.sign(keys(endpoint), request.id(), seconds, request.body()));
    }
    if (endpoint.format() == WebhookConfig.Format.RESEND) {
      // The same values, under the names that the libraries of Resend read.
      for (String name : List.of("id", "timestamp", "signature")) {
        headers.set("svix-" + name, Objects.requireNonNull(headers.get("webhook-" + name)));
      }
    } else if (endpoint.format() == WebhookConfig.Format.SES) {
      headers
          .set("x-amz-sns-message-type", SesEvents.NOTIFICATION)
          .set("x-amz-sns-message-id", request.id());
    }
    secrets.apply(endpoint).values(endpoint.secretHeaders()).forEach(headers::set);
    return headers.build();
  }

  private List<byte[]> keys(WebhookConfig endpoint) throws IOException {
    List<byte[]> keys = new ArrayList<>();
    for (String name : endpoint.secrets()) {
      String secret = secrets.apply(endpoint).text(name);
      try {
        keys.add(StandardWebhooks.key(secret));
      } catch (IllegalArgumentException e) {
        throw new IOException("secret " + name + " is invalid: " + e.getMessage(), e);
      }
    }
    return keys;
  }

  /** Sends a request to the first address that accepts a connection. */
  private WebhookResponse send(WebhookConfig endpoint, HttpRequest request, long startNanos)
      throws IOException, ExecutionException, InterruptedException {
    List<InetAddress> found = addresses.find(endpoint);
    for (int i = 0; ; i++) {
      try {
        return exchange(endpoint, found.get(i), request, startNanos);
      } catch (ExecutionException e) {
        boolean sent = !(e.getCause() instanceof UnprocessedRequestException);
        if (sent || i + 1 == found.size() || since(startNanos).compareTo(endpoint.timeout()) >= 0) {
          throw e;
        }
      }
    }
  }

  private WebhookResponse exchange(
      WebhookConfig endpoint, InetAddress address, HttpRequest request, long startNanos)
      throws ExecutionException, InterruptedException {
    URI url = endpoint.url();
    boolean tls = url.getScheme().equalsIgnoreCase("https");
    int port = url.getPort() < 0 ? (tls ? 443 : 80) : url.getPort();
    Endpoint target =
        Endpoint.of(url.getHost().replace("[", "").replace("]", ""), port)
            .withIpAddr(address.getHostAddress());
    HttpResponse response =
        WebClient.builder(tls ? SessionProtocol.H1 : SessionProtocol.H1C, target)
            .factory(factory())
            .maxResponseLength(0)
            .decorator((next, context, sent) -> {
              var _ =
                  context
                      .log()
                      .whenAvailable(RequestLogProperty.SESSION)
                      .thenAccept(log -> ResponseLimit.renew(log.channel()));
              return next.execute(context, sent);
            })
            .build()
            .execute(
                request,
                RequestOptions.builder()
                    .responseTimeout(endpoint.timeout())
                    .responseTimeoutMode(ResponseTimeoutMode.FROM_START)
                    .build());
    try {
      SplitHttpResponse split = response.split();
      ResponseHeaders headers = split.headers().get();
      return new WebhookResponse(
          headers.status().code(),
          text(split),
          headers.get(HttpHeaderNames.LOCATION, ""),
          Optional.ofNullable(headers.get(HttpHeaderNames.RETRY_AFTER)).flatMap(this::retryAfter),
          since(startNanos));
    } finally {
      response.abort(); // Has no effect on a complete response.
    }
  }

  /** Returns the beginning of the body. The status alone decides about the success. */
  private static String text(SplitHttpResponse response) {
    try (InputStream in = response.body().toInputStream(data -> data)) {
      return new String(in.readNBytes(TEXT_BYTES_MAX), StandardCharsets.UTF_8);
    } catch (IOException e) {
      return "";
    }
  }

  /** Parses a Retry-After header: seconds or a date (RFC 9110 10.2.3). */
  private Optional<Duration> retryAfter(String value) {
    if (SECONDS.matches(value)) {
      return Optional.of(Duration.ofSeconds(Long.parseLong(value)));
    }
    try {
      Instant until = Dates.withZone(value).toInstant();
      return Optional.of(Duration.between(clock.instant(), until)).filter(Duration::isPositive);
    } catch (DateTimeException e) {
      return Optional.empty();
    }
  }

  @Override
  public synchronized void close() {
    if (factory != null) {
      factory.close();
    }
  }
}
