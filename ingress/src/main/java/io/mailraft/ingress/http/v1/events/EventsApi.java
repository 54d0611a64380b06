package io.mailraft.ingress.http.v1.events;

import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.config.node.AccessRight;
import io.mailraft.events.format.EventJson;
import io.mailraft.http.server.BlockingCalls;
import io.mailraft.ingress.http.submission.SubmissionEndpoints;
import io.mailraft.ingress.http.v1.ProblemDetails;
import io.mailraft.queue.control.ClusterState;
import java.time.Duration;
import java.util.function.Supplier;

/** HTTP calls below {@code /v1} for message status, search, events and statistics. */
public final class EventsApi implements AutoCloseable {
  /** Limit of open event streams. */
  static final int STREAMS_MAX = 100;

  private static final Duration STREAM_MAX = Duration.ofMinutes(10);

  private final SubmissionEndpoints shared;
  private final BlockingCalls streams;
  private final MessageEndpoints messages;
  private final EventStreamEndpoint stream;
  private final StatisticsEndpoint statistics;

  /**
   * @param shared resources that the API calls of the listener share
   * @param cluster returns the cluster state, which contains the names of nodes
   */
  public EventsApi(SubmissionEndpoints shared, Supplier<ClusterState> cluster) {
    this.shared = shared;
    this.streams = BlockingCalls.forStreams(STREAMS_MAX, shared.context().callSettings());
    this.statistics = new StatisticsEndpoint(shared.access());
    EventJson events = new EventJson(cluster);
    this.messages = new MessageEndpoints(shared.access(), shared.context(), events);
    this.stream = new EventStreamEndpoint(shared.access(), events, STREAM_MAX);
  }

  /** Registers the calls with a server. */
  public void register(ServerBuilder server) {
    server
        .route()
        .get("/v1/messages")
        .build(service(messages::search))
        .route()
        .get("/v1/messages/{id}")
        .build(shared.statusService(messages::message, ProblemDetails.FORMAT))
        .route()
        .get("/v1/messages/{id}/events")
        .build(shared.statusService(messages::events, ProblemDetails.FORMAT))
        .route()
        .get("/v1/statistics")
        .build(service(statistics::json))
        .route()
        .get("/v1/statistics.csv")
        .build(service(statistics::csv))
        .route()
        .get("/v1/estimate")
        .build(service(messages::estimate))
        .route()
        .get("/v1/events")
        .build(
            new SubmissionEndpoints(
                    streams, shared.context(), shared.spools(), shared.open(), shared.access())
                .service(AccessRight.READ, stream, ProblemDetails.FORMAT));
  }

  private HttpService service(BlockingCalls.Call call) {
    return shared.service(AccessRight.READ, call, ProblemDetails.FORMAT);
  }

  /** Closes the event streams. Their clients reconnect to another node. */
  @Override
  public void close() {
    streams.close();
  }
}
