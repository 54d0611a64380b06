package io.mailraft.replication.raft.ratis;

import java.util.Optional;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.Status;

/** Listener of a call that forwards requests until one is rejected. */
public abstract class CheckedCall<Q> extends SimpleForwardingServerCallListener<Q> {
  private final ServerCall<Q, ?> call;
  private boolean rejected;

  protected CheckedCall(ServerCall.Listener<Q> to, ServerCall<Q, ?> call) {
    super(to);
    this.call = call;
  }

  /** Returns the status with which the call ends; empty if the request is accepted. */
  protected abstract Optional<Status> fault(Q request);

  @Override
  public final void onMessage(Q request) {
    if (rejected) {
      return;
    }
    Optional<Status> fault = fault(request);
    if (fault.isEmpty()) {
      super.onMessage(request);
      return;
    }
    rejected = true;
    call.close(fault.get(), new Metadata());
    super.onCancel(); // The service releases the resources of the call.
  }

  @Override
  public final void onHalfClose() {
    if (!rejected) {
      super.onHalfClose();
    }
  }

  @Override
  public final void onCancel() {
    if (!rejected) {
      super.onCancel();
    }
  }

  @Override
  public final void onComplete() {
    if (!rejected) {
      super.onComplete();
    }
  }

  @Override
  public final void onReady() {
    if (!rejected) {
      super.onReady();
    }
  }
}
