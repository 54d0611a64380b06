package io.mailraft.api.client;

import io.grpc.CallOptions;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.okhttp.OkHttpChannelBuilder;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.mailraft.api.admin.Access;
import io.mailraft.api.admin.AccessProto;
import io.mailraft.api.client.AdminRefusedException.Reason;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A connection to the admin API of one node. */
public final class AdminClient implements AutoCloseable {
  /** Header with the name of the user in UTF-8, for the audit log. */
  public static final Metadata.Key<byte[]> USER =
      Metadata.Key.of("mailraft-user-bin", Metadata.BINARY_BYTE_MARSHALLER);

  /** Header of the response to a read, also in HTTP, with the reason why it can be outdated. */
  public static final Metadata.Key<String> OUTDATED =
      Metadata.Key.of("mailraft-outdated", Metadata.ASCII_STRING_MARSHALLER);

  private static final int REPLY_BYTES_MAX = 16 << 20;

  /** Room for 20,000 characters, of which each may take six bytes in a header. */
  private static final int DESCRIPTION_BYTES_MAX = 128 << 10;

  private static final Duration CLOSE_TIME_MAX = Duration.ofSeconds(1);

  /**
   * Error of the transport if one of its threads needs more than a second to start, as on an
   * overloaded machine. It has not connected yet, so the node has not received the request.
   */
  private static final String SLOW_START = "Timed out waiting for second handshake thread";

  private static final int SLOW_STARTS_MAX = 10;

  private final String address;
  private final ManagedChannel channel;

  private final TokenCredentials token;

  /** Headers and trailers of the last response. An error without a message has only trailers. */
  private final AtomicReference<@Nullable Metadata> headers = new AtomicReference<>();

  private final AtomicReference<@Nullable Metadata> trailers = new AtomicReference<>();

  private volatile Optional<String> outdatedReason = Optional.empty();

  AdminClient(String address, OkHttpChannelBuilder channel, TokenCredentials token) {
    this.address = address;
    this.channel =
        channel.intercept(MetadataUtils.newCaptureMetadataInterceptor(headers, trailers)).build();
    this.token = token;
  }

  /**
   * Creates a client of the node at the address. The first call opens the connection.
   *
   * @param tokenFile file of the node's token; by default the one of this user for the port
   */
  public static AdminClient of(String host, int port, Optional<Path> tokenFile) {
    return of(host, port, TokenCredentials.of(tokenFile, host, port));
  }

  /**
   * Creates a client of a node in another network namespace, in which only its processes can
   * listen. The owner of the port cannot be checked there.
   */
  public static AdminClient inNamespace(String host, int port, Path tokenFile) {
    return of(host, port, TokenCredentials.unchecked(tokenFile));
  }

  private static AdminClient of(String host, int port, TokenCredentials token) {
    String address = (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    // A command needs a third less CPU time with this transport than with that of Netty.
    return new AdminClient(
        address,
        OkHttpChannelBuilder.forAddress(host, port)
            .usePlaintext()
            .disableRetry()
            .maxInboundMessageSize(REPLY_BYTES_MAX)
            .maxInboundMetadataSize(DESCRIPTION_BYTES_MAX),
        token);
  }

  /**
   * Calls a method, like {@code ClusterGrpc.getStatusMethod()}, and returns its response.
   *
   * @throws UnreachableException if the node does not answer in time; a change may still take
   *     effect
   * @throws AdminRefusedException if the node rejects the request
   */
  public <Q, R> R call(MethodDescriptor<Q, R> method, Q request, Duration timeout)
      throws UnreachableException, AdminRefusedException {
    CallOptions options = options(timeout);
    return translate(
        () -> start(() -> ClientCalls.blockingUnaryCall(channel, method, options, request)),
        method,
        timeout);
  }

  /** Consumer of the responses of a stream. */
  @FunctionalInterface
  public interface StreamConsumer<R, E extends Exception> {
    /** Called for each response, in order. */
    void accept(R response) throws E;
  }

  /**
   * Calls a method with a stream of responses, and reads all of them without a time limit.
   *
   * @throws UnreachableException if the connection fails, or the node cannot complete the stream
   * @throws AdminRefusedException if the node rejects the request
   */
  public <Q, R, E extends Exception> void stream(
      MethodDescriptor<Q, R> method, Q request, StreamConsumer<R, E> consumer)
      throws UnreachableException, AdminRefusedException, E {
    CallOptions options = CallOptions.DEFAULT.withCallCredentials(token);
    Iterator<R> responses =
        translate(() -> startStream(method, options, request), method, Duration.ZERO);
    while (translate(responses::hasNext, method, Duration.ZERO)) {
      consumer.accept(responses.next());
    }
  }

  /**
   * Calls a method with a stream of responses, and reads them as long as more are wanted.
   *
   * @param more returns whether more responses are wanted after this one
   * @return false if the time was over before
   * @throws UnreachableException if the connection fails
   * @throws AdminRefusedException if the node rejects the request
   */
  public <Q, R> boolean streamWhile(
      MethodDescriptor<Q, R> method, Q request, Duration timeout, Predicate<R> more)
      throws UnreachableException, AdminRefusedException {
    try {
      Iterator<R> responses =
          translate(() -> startStream(method, options(timeout), request), method, timeout);
      while (translate(responses::hasNext, method, timeout)) {
        if (!more.test(responses.next())) {
          return true;
        }
      }
      return true;
    } catch (UnreachableException e) {
      if (e.getCause() instanceof StatusRuntimeException failure
          && failure.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED) {
        return false;
      }
      throw e;
    }
  }

  /** Starts a call with a stream of responses, and waits for the first one or for the end. */
  private <Q, R> Iterator<R> startStream(
      MethodDescriptor<Q, R> method, CallOptions options, Q request) {
    return start(() -> {
      Iterator<R> responses =
          ClientCalls.blockingServerStreamingCall(channel, method, options, request);
      var _ = responses.hasNext();
      return responses;
    });
  }

  /** Makes a call, and repeats it after {@link #SLOW_START}. */
  private <T> T start(Supplier<T> call) {
    for (int attempt = 1; ; attempt++) {
      try {
        return call.get();
      } catch (StatusRuntimeException e) {
        boolean isSlowStart = String.valueOf(e.getStatus().getDescription()).startsWith(SLOW_START);
        if (!isSlowStart || attempt == SLOW_STARTS_MAX) {
          throw e;
        }
        forgetFailure();
      }
    }
  }

  /**
   * Makes the next call open a connection. A failed channel would repeat its last error instead.
   */
  private void forgetFailure() {
    CompletableFuture<Boolean> idle = new CompletableFuture<>();
    channel.enterIdle();
    channel.notifyWhenStateChanged(ConnectivityState.TRANSIENT_FAILURE, () -> idle.complete(true));
    var _ = idle.completeOnTimeout(false, 1, TimeUnit.SECONDS).join();
  }

  /**
   * Returns why the last response can be outdated; empty if it was not marked. A later call without
   * a response changes nothing.
   */
  public Optional<String> outdatedReason() {
    return outdatedReason;
  }

  private Optional<String> mark() {
    return Optional.ofNullable(headers.get())
        .or(() -> Optional.ofNullable(trailers.get()))
        .map(metadata -> metadata.get(OUTDATED));
  }

  /** Returns the option {@code access} of a method; the default instance if it has none. */
  public static Access access(MethodDescriptor<?, ?> method) {
    return method.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier proto
        ? proto.getMethodDescriptor().getOptions().getExtension(AccessProto.access)
        : Access.getDefaultInstance();
  }

  private CallOptions options(Duration timeout) {
    return CallOptions.DEFAULT
        .withCallCredentials(token)
        .withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  private <T> T translate(Supplier<T> call, MethodDescriptor<?, ?> method, Duration timeout)
      throws UnreachableException, AdminRefusedException {
    try {
      T response = call.get();
      outdatedReason = mark();
      return response;
    } catch (StatusRuntimeException e) {
      Optional<Reason> refusal = reason(e.getStatus().getCode());
      if (refusal.isPresent() || mark().isPresent()) {
        outdatedReason = mark();
      }
      if (refusal.isPresent()) {
        throw new AdminRefusedException(
            refusal.get(), String.valueOf(e.getStatus().getDescription()), e);
      }
      throw new UnreachableException(reason(e.getStatus(), method, timeout), e);
    }
  }

  private static Optional<Reason> reason(Status.Code code) {
    return switch (code) {
      case INVALID_ARGUMENT -> Optional.of(Reason.INPUT);
      case NOT_FOUND,
          FAILED_PRECONDITION,
          ABORTED,
          ALREADY_EXISTS,
          PERMISSION_DENIED,
          RESOURCE_EXHAUSTED ->
          Optional.of(Reason.STATE);
      case OK,
          CANCELLED,
          UNKNOWN,
          DEADLINE_EXCEEDED,
          OUT_OF_RANGE,
          UNIMPLEMENTED,
          INTERNAL,
          UNAVAILABLE,
          DATA_LOSS,
          UNAUTHENTICATED ->
          Optional.empty();
    };
  }

  private String reason(Status status, MethodDescriptor<?, ?> method, Duration timeout) {
    return switch (status.getCode()) {
      // What a node says of itself comes without a cause of ours.
      case UNAVAILABLE -> {
        if (status.getCause() == null && status.getDescription() != null) {
          yield answered(status);
        }
        yield status.getCause() instanceof UnknownHostException
            ? "cannot reach " + address + ": the name of the host has no address"
            : "cannot reach a node at "
                + address
                + "; start it (a start takes some seconds), or select another one with --server,"
                + " -c or -d";
      }
      case DEADLINE_EXCEEDED -> {
        Access access = access(method);
        yield "no answer from %s within %d s%s"
            .formatted(
                address,
                timeout.toSeconds(),
                access.getAudited() && !access.getWithoutMajority()
                    ? "; the change can still take effect, so check the result before you repeat it"
                    : "");
      }
      case UNAUTHENTICATED -> address + " " + token.hint();
      case UNIMPLEMENTED -> notAdminPort() + ", or its release does not have this call yet";
      // Only errors of this side have a cause: the server does not use HTTP/2.
      case INTERNAL -> status.getCause() == null ? answered(status) : notAdminPort();
      case OK,
          CANCELLED,
          UNKNOWN,
          INVALID_ARGUMENT,
          NOT_FOUND,
          ALREADY_EXISTS,
          PERMISSION_DENIED,
          RESOURCE_EXHAUSTED,
          FAILED_PRECONDITION,
          ABORTED,
          OUT_OF_RANGE,
          DATA_LOSS ->
          answered(status);
    };
  }

  private String notAdminPort() {
    return address + " is not the admin port of a Mailraft node";
  }

  private String answered(Status status) {
    String description = status.getDescription();
    return address
        + " answered "
        + status.getCode()
        + (description == null ? "" : ": " + description.lines().findFirst().orElse(""));
  }

  /** Closes the connection and cancels the calls in progress. */
  @Override
  public void close() {
    channel.shutdownNow();
    try {
      // The JVM waits 0.3 s at its exit for threads that read from sockets.
      channel.awaitTermination(CLOSE_TIME_MAX.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
