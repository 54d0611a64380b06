package io.mailraft.admin.traffic;

import static io.mailraft.admin.call.ErrorStatus.respond;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.mailraft.admin.call.Caller;
import io.mailraft.admin.call.ErrorStatus.Handler;
import io.mailraft.admin.call.NodeQuestions;
import io.mailraft.api.admin.GetTrafficRequest;
import io.mailraft.api.admin.GetTrafficResponse;
import io.mailraft.api.admin.ListProblemsRequest;
import io.mailraft.api.admin.ListProblemsResponse;
import io.mailraft.api.admin.ListReceiversRequest;
import io.mailraft.api.admin.ListReceiversResponse;
import io.mailraft.api.admin.SendTestMessageRequest;
import io.mailraft.api.admin.SendTestMessageResponse;
import io.mailraft.api.admin.TraceLine;
import io.mailraft.api.admin.TraceRequest;
import io.mailraft.api.admin.TrafficGrpc;
import io.mailraft.delivery.engine.DeliveryEngine;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.router.Router;
import io.mailraft.security.account.Account;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Supplier;

/** gRPC service for rates, sites, problems, test messages and traces. */
public final class TrafficService extends TrafficGrpc.TrafficImplBase {
  private final QueueAdministration queue;
  private final TrafficRates rates;
  private final SiteList sites;
  private final Handler<ListProblemsResponse> problems;
  private final TestMessages messages;
  private final TraceReader traces;

  /**
   * @param clock wall clock
   */
  public TrafficService(
      QueueAdministration queue,
      DeliveryEngine delivery,
      Supplier<Router> router,
      Handler<ListProblemsResponse> problems,
      TestMessages messages,
      InstantSource clock) {
    this.queue = queue;
    NodeQuestions nodes = new NodeQuestions(queue);
    this.sites = new SiteList(queue, nodes, clock);
    this.rates = new TrafficRates(queue, nodes, sites, clock);
    this.problems = problems;
    this.messages = messages;
    this.traces = new TraceReader(queue, nodes, delivery, router);
  }

  @Override
  public void getTraffic(GetTrafficRequest request, StreamObserver<GetTrafficResponse> observer) {
    respond(
        observer,
        () -> {
          queue.names().checkZone(request.getZone());
          return rates.get(request);
        });
  }

  @Override
  public void listReceivers(
      ListReceiversRequest request, StreamObserver<ListReceiversResponse> observer) {
    respond(
        observer,
        () -> {
          queue.names().checkZone(request.getZone());
          return sites.list(request);
        });
  }

  @Override
  public void listProblems(
      ListProblemsRequest request, StreamObserver<ListProblemsResponse> observer) {
    respond(observer, problems);
  }

  @Override
  public void sendTestMessage(
      SendTestMessageRequest request, StreamObserver<SendTestMessageResponse> observer) {
    Caller caller = Caller.current();
    // The name of a caller on the admin port is no account.
    String user = caller.adminPort() ? "" : caller.name();
    Optional<Account> account = Account.of(ServiceRequestContext.current());
    respond(
        observer,
        () ->
            SendTestMessageResponse.newBuilder()
                .setId(messages.send(request, user, account).toString())
                .build());
  }

  @Override
  public void trace(TraceRequest request, StreamObserver<TraceLine> observer) {
    traces.read(request, (ServerCallStreamObserver<TraceLine>) observer);
  }
}
