package io.mailraft.http.server;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import com.google.common.hash.HashingOutputStream;
import com.google.common.io.ByteStreams;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.mailraft.api.client.AdminClient;
import io.mailraft.mail.InputException;
import io.mailraft.mail.spool.Spool;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.limit.ClientNetwork;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.runtime.tls.TlsParameters;
import io.netty.util.AttributeKey;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;

/** HTTP request and its response. Used by the one thread that serves the request. */
public final class HttpCall {

  /** Heap that each request can hold without a reservation, because their number is limited. */
  public static final int UNRESERVED_BYTES = 128 << 10;

  /** Heap for the objects of a stored row, in addition to its texts. */
  private static final int ROW_BYTES = 400;

  /** Body of a request that {@link #forward} passes to the next call. */
  private static final AttributeKey<SpoolFile> FORWARDED =
      AttributeKey.valueOf(HttpCall.class, "FORWARDED");

  private final ServiceRequestContext context;
  private final HttpRequest request;
  private final ErrorFormat errors;
  private final CallSettings settings;
  private final CompletableFuture<HttpResponse> answer = new CompletableFuture<>();
  private Optional<RequestBodyStream> body = Optional.empty();

  /** Body that an earlier call has read, or the copy that this call makes. */
  private Optional<SpoolFile> spooled = Optional.empty();

  private Optional<ResponseStream> stream = Optional.empty();
  private Optional<HeapReservation> heap = Optional.empty();
  private long heldBytes = UNRESERVED_BYTES;

  private Runnable beforeSuccess = () -> {};
  private Consumer<ApiError> beforeFailure = _ -> {};
  private int keptBodyBytes;

  HttpCall(
      ServiceRequestContext context,
      HttpRequest request,
      ErrorFormat errors,
      CallSettings settings) {
    this.context = context;
    this.request = request;
    this.errors = errors;
    this.settings = settings;
  }

  /** Completes with the response. */
  CompletableFuture<HttpResponse> answer() {
    return answer;
  }

  /** Adds a header to the response, also to an error, with the reason why it can be outdated. */
  public void markOutdated(String reason) {
    context.setAdditionalResponseHeader(AdminClient.OUTDATED.name(), reason);
  }

  /** Returns the method and the pattern of the path, like {@code DELETE /v1/keys/:id}. */
  public String route() {
    return context.method() + " " + context.config().route().patternString();
  }

  /** Returns the path of the request. */
  public String path() {
    return context.path();
  }

  /** Returns a path parameter, decoded. */
  public String path(String name) {
    return Optional.ofNullable(context.pathParam(name))
        .orElseThrow(() -> new IllegalArgumentException("the route has no path parameter " + name));
  }

  /** Returns the names of all query parameters, decoded. */
  public Set<String> queryNames() {
    return context.queryParams().names();
  }

  /** Returns the first value of a query parameter, decoded. */
  public Optional<String> query(String name) {
    return Optional.ofNullable(context.queryParam(name));
  }

  /** Returns all values of a query parameter, decoded. */
  public List<String> queries(String name) {
    return context.queryParams().getAll(name);
  }

  /** Returns the first request header field with this name. */
  public Optional<String> header(String name) {
    return Optional.ofNullable(request.headers().get(name.toLowerCase(Locale.ROOT)));
  }

  /** Returns the media type of the body; empty if it is missing or invalid. */
  public Optional<MediaType> contentType() {
    return Optional.ofNullable(request.contentType());
  }

  /** Returns the value of Content-Length. */
  public OptionalLong contentLength() {
    long length = request.headers().contentLength();
    return length < 0 ? OptionalLong.empty() : OptionalLong.of(length);
  }

  /** Returns the address of the client, as reported by a trusted proxy if there is one. */
  public InetAddress client() {
    return context.clientAddress();
  }

  /** Returns the address from which the connection comes. It can be that of a proxy. */
  public InetAddress peer() {
    return context.remoteAddress().getAddress();
  }

  /**
   * Returns whether the connection comes from a process of root or of the user of this node. The
   * first call for a connection is slow.
   */
  public boolean isPeerPrivileged() {
    return PeerUser.isPrivileged(context);
  }

  /** Returns the key for limits per client: the account, or else the network of the address. */
  public String clientName() {
    return ClientNetwork.name(settings.accountId().apply(context), client());
  }

  /** Returns Armeria's context of the request, which has the login of the client. */
  public ServiceRequestContext context() {
    return context;
  }

  /**
   * Ends long work whose response nobody waits for.
   *
   * @throws ClientDisconnectedException if the client has disconnected or cancelled the request
   */
  public void checkClientWaits() throws ClientDisconnectedException {
    Throwable cause = context.cancellationCause();
    if (cause != null) {
      throw new ClientDisconnectedException("the client does not wait for the response", cause);
    }
  }

  /** Returns the TLS version and cipher of the connection; empty without TLS. */
  public String tls() {
    return Optional.ofNullable(context.sslSession()).map(TlsParameters::words).orElse("");
  }

  /** Returns the body from its first byte. Must be called only once. */
  public InputStream body() {
    if (spooled.isPresent()) {
      return spooled.get().read(0, spooled.get().size());
    }
    RequestBodyStream opened =
        new RequestBodyStream(
            request,
            context.eventLoop(),
            settings.stallTimeout(),
            settings.bodyTimeout(),
            keptBodyBytes);
    body = Optional.of(opened);
    return opened;
  }

  /**
   * Copies the body to a file, from which the next call reads it after {@link #forward}. Returns
   * its SHA-256. The file is closed with the last call.
   *
   * @throws InputException if the body has more than {@code bytesMax} bytes
   */
  public HashCode spoolBody(Spool spools, long bytesMax) throws IOException {
    if (contentLength().orElse(0) <= bytesMax) {
      InputStream in = ByteStreams.limit(body(), bytesMax + 1);
      SpoolFile file = spools.begin();
      spooled = Optional.of(file);
      HashingOutputStream out = new HashingOutputStream(Hashing.sha256(), file.output());
      if (in.transferTo(out) <= bytesMax) {
        return out.hash();
      }
    }
    throw new InputException(
        InputException.Fault.TOO_LARGE, "the body exceeds the limit of " + bytesMax + " bytes");
  }

  /** Lets another service respond to the request. Must follow {@link #spoolBody}. */
  public void forward(HttpService next) {
    SpoolFile file = spooled.orElseThrow();
    CompletableFuture<HttpResponse> response =
        CompletableFuture.supplyAsync(
            () -> {
              context.setAttr(FORWARDED, file);
              try {
                return next.serve(context, request);
              } catch (Exception e) {
                return HttpResponse.ofFailure(e);
              } finally {
                takeForwarded().ifPresent(SpoolFile::close); // No call has begun.
              }
            },
            context.eventLoop());
    spooled = Optional.empty();
    answer.complete(RequestEnd.respondLater(context, response));
  }

  /** Begins the exchange on the event loop. {@link #end} must follow. */
  void begin() {
    spooled = takeForwarded();
  }

  private Optional<SpoolFile> takeForwarded() {
    return Optional.ofNullable(context.setAttr(FORWARDED, null));
  }

  /** Keeps the first bytes of the body for {@link #bodyStart}. Must precede {@link #body}. */
  public void keepBodyStart(int bytes) {
    keptBodyBytes = (int) Math.min(bytes, contentLength().orElse(bytes));
  }

  /**
   * Returns the kept bytes of the body of a request that has failed.
   *
   * @param wait longest time for those that have not arrived yet
   */
  public byte[] bodyStart(Duration wait) {
    if (spooled.isPresent()) {
      try {
        return body().readNBytes(keptBodyBytes);
      } catch (IOException _) {
        return new byte[0]; // The request has failed already, and keeps its own error.
      }
    }
    if (body.isEmpty()) {
      var _ = body();
    }
    return body.orElseThrow().start(wait);
  }

  /**
   * Sets an action that runs before the error response to an exception, if the client waits for it.
   */
  public void beforeFailure(Consumer<ApiError> action) {
    beforeFailure = action;
  }

  /** Sends a small JSON document. */
  public void json(HttpStatus status, Json.Value content) throws IOException {
    respond(status, MediaType.JSON_UTF_8, bytes(content));
  }

  /** Sends a small document. */
  public void respond(HttpStatus status, MediaType type, byte[] content) {
    beforeSuccess.run();
    answer(ResponseHeaders.builder(status), type, content);
  }

  /** Sets an action that runs before the response begins, unless the request fails. */
  public void beforeSuccess(Runnable action) {
    beforeSuccess = action;
  }

  private void answer(ResponseHeadersBuilder headers, MediaType type, byte[] bytes) {
    answer.complete(HttpResponse.of(headers.contentType(type).build(), HttpData.wrap(bytes)));
  }

  /** Returns a small JSON document as bytes. */
  static byte[] bytes(Json.Value content) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    write(bytes, content);
    return bytes.toByteArray();
  }

  /**
   * Reserves heap for data that stays in memory while the request waits for its client (I13). The
   * request keeps the largest amount until it ends, so a page can replace the previous one.
   *
   * @throws InputException if the memory is not available
   */
  public void hold(long bytes) throws InputException {
    if (bytes > heldBytes) {
      heap = heap.or(() -> Optional.of(settings.heap().share(clientName())));
      InputException.take(heap.orElseThrow(), bytes - heldBytes, () -> "the requested data");
      heldBytes = bytes;
    }
  }

  /**
   * Reserves heap for a page of stored rows, like {@link #hold(long)}.
   *
   * @param storedBytes returns the size of a row
   */
  public <T> void hold(List<T> rows, ToIntFunction<T> storedBytes) throws InputException {
    hold(
        rows.stream()
            .mapToLong(row -> ROW_BYTES + (long) Character.BYTES * storedBytes.applyAsInt(row))
            .sum());
  }

  /** Sends a JSON document of any size as a stream. */
  public void jsonStream(Json.Value content) throws IOException {
    OutputStream out = stream(MediaType.JSON_UTF_8, OptionalLong.empty());
    write(out, content);
    // Not closed after an exception: the client would take a closed response for a complete one.
    out.close();
  }

  private static void write(OutputStream out, Json.Value content) throws IOException {
    JsonGenerator json = Json.generator(out);
    content.writeTo(json);
    json.writeRaw('\n');
    json.close();
  }

  /**
   * Starts a response with status 200 and a streamed body. The response is complete only after the
   * stream is closed.
   *
   * @param length length of the body in bytes, if known
   */
  public OutputStream stream(MediaType type, OptionalLong length) {
    beforeSuccess.run();
    HttpResponseWriter writer = HttpResponse.streaming();
    ResponseHeadersBuilder headers = ResponseHeaders.builder(HttpStatus.OK).contentType(type);
    length.ifPresent(headers::contentLength);
    writer.write(headers.build());
    answer.complete(writer);
    ResponseStream opened = new ResponseStream(writer, settings.stallTimeout());
    stream = Optional.of(opened);
    return opened;
  }

  /** Sends the error response to an exception of the call. */
  void fail(Exception thrown) {
    ApiError error = settings.errorMapper().apply(thrown, context.method() + " " + context.path());
    if (!(thrown instanceof ClientDisconnectedException)) {
      beforeFailure.accept(error);
    }
    fail(error);
  }

  /** Sends an error response, or aborts the response if it has already started. */
  void fail(ApiError apiError) {
    if (stream.isPresent()) {
      stream.get().abort(new IOException(apiError.message()));
      return;
    }
    ResponseHeadersBuilder headers = ResponseHeaders.builder(apiError.status());
    apiError
        .retryAfter()
        .ifPresent(
            after -> headers.set(HttpHeaderNames.RETRY_AFTER, String.valueOf(after.toSeconds())));
    errors.addHeaders(apiError, headers);
    answer(headers, errors.mediaType(), errors.body(apiError, context.path()));
  }

  /** Ends the exchange: stops reading the body, and aborts an incomplete response. */
  void end() {
    heap.ifPresent(HeapReservation::close);
    body.ifPresent(RequestBodyStream::close);
    spooled.ifPresent(SpoolFile::close);
    // Has no effect if the response was closed.
    stream.ifPresent(started -> started.abort(new IOException("the response was not completed")));
    if (!answer.isDone()) {
      fail(
          ApiError.of(
              HttpStatus.INTERNAL_SERVER_ERROR,
              "InternalError",
              "internal error: the request was not answered",
              Optional.empty()));
    }
  }
}
