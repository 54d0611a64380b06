package io.mailraft.ingress.http.v1;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.http.server.RequestEnd;
import io.mailraft.http.server.SharedBody;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * The OpenAPI document, and Swagger UI from its jar to browse it. The Content-Security-Policy
 * prevents the browser from loading anything from other hosts.
 */
final class DocsPage {
  /** Inline styles are allowed because Swagger UI sets them from its script. */
  private static final String POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self'"
          + " data:; font-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none';"
          + " frame-ancestors 'none'";

  /**
   * Time in the stored document. Nodes reject times more than 365 days ahead, so the served
   * document has the same time of the next day instead.
   */
  private static final String SEND_AT = "\"sendAt\": \"2030-01-31T08:00:00Z\"";

  private static final String JAR = "META-INF/maven/org.webjars/swagger-ui/pom.properties";

  private static final String PAGE =
      """
      <!DOCTYPE html>
      <html lang="en">
      <head>
      <meta charset="utf-8">
      <title>Mailraft HTTP API</title>
      <link rel="stylesheet" href="/docs/swagger-ui.css">
      <link rel="icon" href="/docs/favicon-32x32.png">
      </head>
      <body>
      <div id="page"></div>
      <script src="/docs/swagger-ui-bundle.js"></script>
      <script src="/docs/page.js"></script>
      </body>
      </html>
      """;

  private static final String SCRIPT =
      """
      SwaggerUIBundle({
        url: "/v1/openapi.json",
        dom_id: "#page",
        presets: [SwaggerUIBundle.presets.apis],
        validatorUrl: null,
        supportedSubmitMethods: ["get", "post", "put", "patch", "delete"]
      });
      """;

  private DocsPage() {}

  /**
   * Adds the document and the page to a server.
   *
   * @param complete adds the calls to the document that are described elsewhere
   */
  static void register(ServerBuilder server, UnaryOperator<String> complete) {
    String version = version();
    Document document = new Document(complete);
    server
        .route()
        .get("/v1/openapi.json")
        .build((context, request) ->
            RequestEnd.respondLater(
                context,
                document
                    .text()
                    .thenApply(text -> response(MediaType.JSON_UTF_8, document.today(text)))));
    HttpService page = file(MediaType.HTML_UTF_8, PAGE.getBytes(StandardCharsets.UTF_8));
    server.route().get("/docs").build(page);
    server.route().get("/docs/").build(page);
    server
        .route()
        .get("/docs/page.js")
        .build(file(MediaType.JAVASCRIPT_UTF_8, SCRIPT.getBytes(StandardCharsets.UTF_8)));
    webjar(server, version, "swagger-ui.css", MediaType.CSS_UTF_8);
    webjar(server, version, "swagger-ui-bundle.js", MediaType.JAVASCRIPT_UTF_8);
    webjar(server, version, "favicon-32x32.png", MediaType.PNG);
  }

  /** OpenAPI document, which is created at the first request, because few nodes need it. */
  private static final class Document {
    private final UnaryOperator<String> complete;
    private Optional<CompletableFuture<String>> text = Optional.empty();
    private LocalDate day = LocalDate.MIN;
    private SharedBody content = new SharedBody(new byte[0]);

    Document(UnaryOperator<String> complete) {
      this.complete = complete;
    }

    synchronized CompletableFuture<String> text() {
      CompletableFuture<String> created =
          text.orElseGet(
              () -> CompletableFuture.supplyAsync(this::create, Thread::startVirtualThread));
      text = Optional.of(created);
      return created;
    }

    /** Returns the document with an example of {@code sendAt} that a node accepts today. */
    synchronized SharedBody today(String stored) {
      // Wall clock, because sendAt is a calendar time.
      LocalDate today = LocalDate.now(ZoneOffset.UTC);
      if (!today.equals(day)) {
        String example = SEND_AT.replace("2030-01-31", today.plusDays(1).toString());
        content = new SharedBody(stored.replace(SEND_AT, example).getBytes(StandardCharsets.UTF_8));
        day = today;
      }
      return content;
    }

    private String create() {
      return complete.apply(
          new String(resource("io/mailraft/ingress/http/v1/openapi.json"), StandardCharsets.UTF_8));
    }
  }

  private static void webjar(ServerBuilder server, String version, String name, MediaType type) {
    server
        .route()
        .get("/docs/" + name)
        .build(
            file(type, resource("META-INF/resources/webjars/swagger-ui/" + version + "/" + name)));
  }

  private static HttpService file(MediaType type, byte[] content) {
    SharedBody shared = new SharedBody(content);
    return (context, request) -> response(type, shared);
  }

  private static HttpResponse response(MediaType type, SharedBody content) {
    ResponseHeaders headers =
        ResponseHeaders.builder(HttpStatus.OK)
            .contentType(type)
            .set(HttpHeaderNames.CONTENT_SECURITY_POLICY, POLICY)
            .set(HttpHeaderNames.X_CONTENT_TYPE_OPTIONS, "nosniff")
            .set(HttpHeaderNames.REFERRER_POLICY, "no-referrer")
            .build();
    return content.response(headers);
  }

  private static String version() {
    Properties jar = new Properties();
    try (InputStream in = openResource(JAR)) {
      jar.load(in);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the jar of Swagger UI", e);
    }
    return jar.getProperty("version", "");
  }

  private static byte[] resource(String name) {
    try (InputStream in = openResource(name)) {
      return in.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read a resource file", e);
    }
  }

  private static InputStream openResource(String name) throws IOException {
    InputStream in = DocsPage.class.getClassLoader().getResourceAsStream(name);
    if (in == null) {
      throw new IOException("missing resource file " + name);
    }
    return in;
  }
}
