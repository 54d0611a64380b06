package io.mailraft.admin;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.mailraft.admin.audit.AuditLog;
import io.mailraft.admin.call.Caller;
import io.mailraft.admin.call.ErrorStatus;
import io.mailraft.admin.call.Redaction;
import io.mailraft.api.admin.Access;
import io.mailraft.api.admin.Role;
import io.mailraft.api.client.AdminClient;
import io.mailraft.queue.control.RestoreState;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.CommittedChanges;
import io.mailraft.runtime.limit.WindowCounter;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Interceptor of all calls to one service. Checks the option {@code access} of the method, sets the
 * author of a change to the account of the caller, and adds changes to the audit log. A change
 * begins only when the data of this node is current, and other calls are marked if it can be
 * outdated (I14). A change is confirmed when all nodes use it (I10).
 */
final class AccessInterceptor implements ServerInterceptor {
  private static final Logger LOG = LoggerFactory.getLogger(AccessInterceptor.class);

  /** Field of requests that names who makes a change. */
  private static final String AUTHOR = "author";

  /** Refused calls of one account to this service in an hour that the audit log records. */
  private static final int REFUSALS_MAX = 10;

  private final WindowCounter<String> refusals =
      new WindowCounter<>(Duration.ofHours(1), System::nanoTime);
  private final Map<String, Access> access;
  private final Identification callers;
  private final AuditLog audit;
  private final NodeData data;

  /** Identifies callers. */
  @FunctionalInterface
  interface Identification {
    /**
     * Returns the caller of a method.
     *
     * @throws StatusRuntimeException if it is unknown
     */
    Caller identify(ServiceRequestContext context, Metadata headers);
  }

  /**
   * @throws IllegalArgumentException if a method of the service does not have the option {@code
   *     access}
   */
  AccessInterceptor(
      ServiceDescriptor service, Identification callers, AuditLog audit, NodeData data) {
    this.access = access(service);
    this.callers = callers;
    this.audit = audit;
    this.data = data;
  }

  /** Returns the option {@code access} of each method, by its full name. */
  static Map<String, Access> access(ServiceDescriptor service) {
    return service.getMethods().stream()
        .collect(
            Collectors.toUnmodifiableMap(
                MethodDescriptor::getFullMethodName, AccessInterceptor::access));
  }

  private static Access access(MethodDescriptor<?, ?> method) {
    Access access = AdminClient.access(method);
    if (access.getRole() == Role.ROLE_UNSPECIFIED || access.getRole() == Role.UNRECOGNIZED) {
      throw new IllegalArgumentException(
          method.getFullMethodName() + " has no option \"access\"; see access.proto");
    }
    return access;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    MethodDescriptor<Q, R> method = call.getMethodDescriptor();
    Access needed =
        Objects.requireNonNull(access.get(method.getFullMethodName()), method.getFullMethodName());
    Caller caller;
    try {
      caller = callers.identify(ServiceRequestContext.current(), headers);
      if (!caller.mayCall(needed.getRole())) {
        auditRefusal(caller, String.valueOf(method.getBareMethodName()));
        throw Status.PERMISSION_DENIED
            .withDescription(
                "account %s does not have the role %s, which %s requires"
                    .formatted(
                        caller.name(),
                        needed.getRole().name().toLowerCase(Locale.ROOT),
                        method.getBareMethodName()))
            .asRuntimeException();
      }
    } catch (StatusRuntimeException e) {
      call.close(e.getStatus(), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    if (!needed.getAudited() && !needed.getDuringRestore()) {
      // Not gRPC metadata, which the JSON calls and errors would lose.
      ServiceRequestContext context = ServiceRequestContext.current();
      data.outdatedReason()
          .ifPresent(
              reason -> context.setAdditionalResponseHeader(AdminClient.OUTDATED.name(), reason));
    }
    AuditedCall<Q, R> audited = new AuditedCall<>(call, caller, needed);
    return Contexts.interceptCall(
        Context.current().withValue(Caller.KEY, caller),
        audited,
        headers,
        (started, metadata) ->
            audited.listener(audited.recording(next.startCall(started, metadata))));
  }

  /** Uses another thread, because this one can be an event loop. */
  private void auditRefusal(Caller caller, String method) {
    if (refusals.add(caller.name()) <= REFUSALS_MAX) {
      Thread.ofVirtual()
          .name("audit-refusal")
          .start(() ->
              audit.add(
                  new AuditLog.Entry(
                      caller,
                      method,
                      Empty.getDefaultInstance(),
                      Optional.empty(),
                      new CommittedChanges(),
                      Optional.of("refused: the role is missing"))));
    }
  }

  /** Call of a method. */
  private final class AuditedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private final Caller caller;
    private final boolean isAudited;
    private final boolean needsMajority;
    private final boolean needsWholeData;

    /** The request without secrets, until it is in the audit log. */
    private Optional<Message> change = Optional.empty();

    private Optional<Message> response = Optional.empty();
    private final CommittedChanges committed = new CommittedChanges();

    AuditedCall(ServerCall<Q, R> call, Caller caller, Access needed) {
      super(call);
      this.caller = caller;
      this.isAudited = needed.getAudited();
      this.needsWholeData = needed.getAudited() && !needed.getDuringRestore();
      this.needsMajority = needed.getAudited() && !needed.getWithoutMajority();
    }

    ServerCall.Listener<Q> listener(ServerCall.Listener<Q> service) {
      return new SimpleForwardingServerCallListener<>(service) {
        @Override
        public void onMessage(Q request) {
          Q authored = withAuthor(request, caller);
          if (isAudited) {
            change = Optional.of(Redaction.redact((Message) authored));
          }
          super.onMessage(authored);
        }

        @Override
        public void onHalfClose() {
          try {
            if (needsMajority) {
              data.catchUp();
            }
            if (needsWholeData && data.isRestoring()) {
              throw ErrorStatus.error(
                  Status.FAILED_PRECONDITION,
                  RestoreState.INCOMPLETE + "; wait for \"mailraft restore FILE\", or repeat it");
            }
            super.onHalfClose();
          } catch (QueueException e) {
            close(
                Status.UNAVAILABLE.withDescription(
                    "nothing was changed, because this node reaches no majority (%s); use another node. If a majority is lost for good, see \"mailraft node recover --help\""
                        .formatted(e.getMessage())),
                new Metadata());
          } catch (RuntimeException e) {
            close(ErrorStatus.of(e), new Metadata());
          }
        }
      };
    }

    /** Records what an audited method commits. The method runs when the request is complete. */
    ServerCall.Listener<Q> recording(ServerCall.Listener<Q> service) {
      return !isAudited
          ? service
          : new SimpleForwardingServerCallListener<>(service) {
            @Override
            public void onHalfClose() {
              committed.record(super::onHalfClose);
            }
          };
    }

    @Override
    public void sendMessage(R message) {
      if (isAudited) {
        response = Optional.of((Message) message);
      }
      super.sendMessage(message);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      Optional<Message> request = change;
      change = Optional.empty();
      request.ifPresent(done -> addToAuditLog(done, status));
      if (needsMajority && status.isOk()) {
        data.awaitAllNodes();
      }
      super.close(status, trailers);
    }

    private void addToAuditLog(Message request, Status status) {
      Optional<String> error =
          status.isOk()
              ? Optional.empty()
              : Optional.of(
                  Optional.ofNullable(status.getDescription()).orElse(status.getCode().name()));
      String method = String.valueOf(getMethodDescriptor().getBareMethodName());
      try {
        audit.add(
            new AuditLog.Entry(
                caller, method, request, response.map(Redaction::redact), committed, error));
      } catch (RuntimeException e) {
        // The change is made already, so its client gets the result.
        LOG.error(
            "audit log entry lost account=\"{}\" method={} request=\"{}\"",
            caller.name(),
            method,
            request,
            e);
      }
    }
  }

  /** Returns the request with the account of the caller as author, if it has one. */
  @SuppressWarnings("unchecked") // A builder builds messages of the type that it was created from.
  private static <Q> Q withAuthor(Q request, Caller caller) {
    if (caller.adminPort() || !(request instanceof Message message)) {
      return request;
    }
    FieldDescriptor author = message.getDescriptorForType().findFieldByName(AUTHOR);
    return author == null
        ? request
        : (Q) message.toBuilder().setField(author, caller.name()).build();
  }
}
