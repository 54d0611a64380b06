package io.mailraft.admin.server;

import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.StreamObserver;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** Standard health service of gRPC. All services have the state of {@code /readyz}. */
final class HealthService extends HealthGrpc.HealthImplBase {
  private final Set<String> services;
  private final Supplier<Optional<String>> unready;

  /**
   * @param services full names of the services
   * @param unready returns why the node cannot accept mail; empty if it can
   */
  HealthService(Set<String> services, Supplier<Optional<String>> unready) {
    this.services = services;
    this.unready = unready;
  }

  @Override
  public void check(HealthCheckRequest request, StreamObserver<HealthCheckResponse> observer) {
    String service = request.getService();
    if (!service.isEmpty() && !services.contains(service)) {
      observer.onError(
          Status.NOT_FOUND.withDescription("no service " + service).asRuntimeException());
      return;
    }
    observer.onNext(
        HealthCheckResponse.newBuilder()
            .setStatus(unready.get().isEmpty() ? ServingStatus.SERVING : ServingStatus.NOT_SERVING)
            .build());
    observer.onCompleted();
  }
}
