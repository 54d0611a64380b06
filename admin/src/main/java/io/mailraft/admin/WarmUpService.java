package io.mailraft.admin;

import static io.mailraft.admin.call.ErrorStatus.respond;

import io.grpc.stub.StreamObserver;
import io.mailraft.admin.call.Caller;
import io.mailraft.api.admin.HoldWarmUpRequest;
import io.mailraft.api.admin.ListWarmUpsRequest;
import io.mailraft.api.admin.ReleaseWarmUpRequest;
import io.mailraft.api.admin.SetWarmUpRequest;
import io.mailraft.api.admin.WarmUpList;
import io.mailraft.api.admin.WarmUpsGrpc;
import io.mailraft.config.value.HostNames;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.queue.automation.WarmUps;
import java.net.InetAddress;
import java.util.OptionalInt;

/** gRPC service for the warm-ups of sources. */
final class WarmUpService extends WarmUpsGrpc.WarmUpsImplBase {
  private final WarmUps warmUps;

  WarmUpService(WarmUps warmUps) {
    this.warmUps = warmUps;
  }

  @Override
  public void listWarmUps(ListWarmUpsRequest request, StreamObserver<WarmUpList> observer) {
    // A name that is no address needs no check: it only matches no source.
    String source =
        HostNames.literal(request.getSource())
            .map(InetAddress::getHostAddress)
            .orElse(request.getSource());
    respond(observer, () -> list(source, ""));
  }

  @Override
  public void holdWarmUp(HoldWarmUpRequest request, StreamObserver<WarmUpList> observer) {
    respond(
        observer,
        () -> {
          String source = PoolSource.idOf(request.getSource());
          warmUps.hold(source, request.getReceiver(), why(request.getReason()));
          return list(source, request.getReceiver());
        });
  }

  @Override
  public void releaseWarmUp(ReleaseWarmUpRequest request, StreamObserver<WarmUpList> observer) {
    respond(
        observer,
        () -> {
          String source = PoolSource.idOf(request.getSource());
          var _ = why(request.getReason());
          warmUps.release(source, request.getReceiver());
          return list(source, request.getReceiver());
        });
  }

  @Override
  public void setWarmUp(SetWarmUpRequest request, StreamObserver<WarmUpList> observer) {
    respond(
        observer,
        () -> {
          if (request.getComplete() && request.getStep() != 0) {
            throw new IllegalArgumentException("give either step or complete");
          }
          String source = PoolSource.idOf(request.getSource());
          OptionalInt step =
              request.getComplete() ? OptionalInt.empty() : OptionalInt.of(request.getStep());
          warmUps.set(source, request.getReceiver(), step, why(request.getReason()));
          return list(source, request.getReceiver());
        });
  }

  /** Checks an optional reason, and returns it behind the name of the caller. */
  private static String why(String reason) {
    String author = Caller.current().name();
    if (reason.isEmpty()) {
      return author;
    }
    RequestTexts.check(author, reason);
    return author + ": " + reason;
  }

  /** An empty source or receiver stands for all. */
  private WarmUpList list(String source, String receiver) {
    WarmUpList.Builder list = WarmUpList.newBuilder();
    warmUps.list().stream()
        .filter(status -> source.isEmpty() || status.getSource().equals(source))
        .filter(status -> receiver.isEmpty() || status.getReceiver().equals(receiver))
        .forEach(list::addWarmUps);
    return list.build();
  }
}
