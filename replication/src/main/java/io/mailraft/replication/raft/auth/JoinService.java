package io.mailraft.replication.raft.auth;

import io.mailraft.api.Baseline;
import io.mailraft.api.member.JoinRequest;
import io.mailraft.api.member.JoinResponse;
import io.mailraft.replication.raft.ProtobufMarshaller;
import java.util.Optional;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.Contexts;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * gRPC service on the Raft port with which new nodes join the cluster. It is the only one for
 * callers that are not members. Their token is in the metadata of the call, so that no message of a
 * caller without a valid token is read.
 */
public final class JoinService {
  private static final Logger LOG = LoggerFactory.getLogger(JoinService.class);
  private static final String SERVICE = Baseline.name("Admission");
  private static final Context.Key<String> CALLER = Context.key("caller");

  /** Secret of the join token. */
  static final Metadata.Key<byte[]> SECRET =
      Metadata.Key.of("mailraft-join-bin", Metadata.BINARY_BYTE_MARSHALLER);

  static final MethodDescriptor<JoinRequest, JoinResponse> JOIN =
      MethodDescriptor.<JoinRequest, JoinResponse>newBuilder()
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, "Join"))
          .setRequestMarshaller(new ProtobufMarshaller<>(JoinRequest.parser()))
          .setResponseMarshaller(new ProtobufMarshaller<>(JoinResponse.parser()))
          .build();

  private volatile @Nullable NodeAdmission admission;

  /** Sets what decides about new nodes. Until then, all are rejected. */
  public void open(NodeAdmission opened) {
    admission = opened;
  }

  public ServerServiceDefinition definition() {
    return ServerServiceDefinition.builder(SERVICE)
        .addMethod(JOIN, ServerCalls.asyncUnaryCall(this::join))
        .build();
  }

  static boolean isCalled(ServerCall<?, ?> call) {
    return call.getMethodDescriptor().getFullMethodName().equals(JOIN.getFullMethodName());
  }

  /** Returns why the caller cannot join; empty if its token is valid. */
  Optional<Status> fault(Metadata headers) {
    NodeAdmission decision = admission;
    byte[] secret = headers.get(SECRET);
    if (secret == null) {
      return Optional.of(Status.UNAUTHENTICATED.withDescription("the call has no join token"));
    }
    if (decision == null) {
      return Optional.of(
          Status.UNAVAILABLE.withDescription("the node is starting; try again in a moment"));
    }
    try {
      decision.check(secret);
      return Optional.empty();
    } catch (NodeAdmission.RefusedException e) {
      return Optional.of(Status.UNAUTHENTICATED.withDescription(e.getMessage()));
    }
  }

  /** Starts a call without a {@link #fault}. */
  static <Q, A> ServerCall.Listener<Q> startCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    String caller = String.valueOf(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
    return Contexts.interceptCall(Context.current().withValue(CALLER, caller), call, headers, next);
  }

  private void join(JoinRequest request, StreamObserver<JoinResponse> response) {
    String caller = CALLER.get();
    NodeAdmission decision = admission;
    if (decision == null) {
      throw new IllegalStateException("a call was started before the service was open");
    }
    // The decision waits for a majority, and gRPC has few threads.
    Thread.ofVirtual()
        .name("join")
        .start(() -> {
          try {
            JoinResponse admitted = decision.admit(request, caller);
            response.onNext(admitted);
            response.onCompleted();
          } catch (NodeAdmission.RefusedException e) {
            LOG.warn("join refused reason=\"{}\" from={}", e.getMessage(), caller);
            response.onError(
                Status.FAILED_PRECONDITION.withDescription(e.getMessage()).asRuntimeException());
          } catch (RuntimeException e) {
            LOG.error("join failed from={}", caller, e);
            response.onError(
                Status.INTERNAL
                    .withDescription("internal error; see the log of the node that was called")
                    .asRuntimeException());
          }
        });
  }
}
