package io.mailraft.ops;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.okhttp.OkHttpServerBuilder;
import io.grpc.stub.StreamObserver;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.DiagnosticsGrpc;
import io.mailraft.api.admin.GetStatisticsRequest;
import io.mailraft.api.admin.GetStatisticsResponse;
import io.mailraft.api.admin.GetTrafficRequest;
import io.mailraft.api.admin.GetTrafficResponse;
import io.mailraft.api.admin.GroupStatus;
import io.mailraft.api.admin.ListProblemsRequest;
import io.mailraft.api.admin.ListProblemsResponse;
import io.mailraft.api.admin.NodeStatus;
import io.mailraft.api.admin.Problem;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.RecipientRoute;
import io.mailraft.api.admin.RefusedZone;
import io.mailraft.api.admin.ReplicaChecksum;
import io.mailraft.api.admin.RouteRequest;
import io.mailraft.api.admin.RouteResponse;
import io.mailraft.api.admin.StatisticsGrpc;
import io.mailraft.api.admin.StatisticsRow;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.admin.SummarizeQueueRequest;
import io.mailraft.api.admin.SummarizeQueueResponse;
import io.mailraft.api.admin.TrafficGrpc;
import io.mailraft.api.admin.TrafficMinute;
import io.mailraft.api.admin.VerifyStateRequest;
import io.mailraft.api.admin.VerifyStateResponse;
import io.mailraft.api.admin.WhyRequest;
import io.mailraft.api.admin.WhyResponse;
import io.mailraft.api.admin.ZoneStatus;
import io.mailraft.ops.command.PastTime;
import io.mailraft.ops.command.Times;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine.Help.Ansi;

/** Commands with a fake admin API. */
class MainTest {
  private static final StatusResponse READY =
      StatusResponse.newBuilder()
          .setNode("n1")
          .setCluster("demo")
          .setVersion("0.1.0")
          .setReady(true)
          .addNodes(
              NodeStatus.newBuilder()
                  .setName("n1")
                  .setLive(true)
                  .setRaft("127.0.0.1:7100")
                  .addSmtp("127.0.0.1:2525"))
          .addGroups(GroupStatus.newBuilder().setName("shard-0").setLeader("n1").setTerm(3))
          .addZones(ZoneStatus.newBuilder().setName("default").setQueued(1234567))
          .build();
  private static final VerifyStateResponse EQUAL =
      VerifyStateResponse.newBuilder().setEqual(true).addReplicas(replica("n1", "abcdef")).build();

  private static final GetStatisticsResponse FIRST_PAGE =
      GetStatisticsResponse.newBuilder()
          .addRows(StatisticsRow.newBuilder().setName("news"))
          .setNext("shop")
          .build();

  private StatisticsRow lastRow = StatisticsRow.newBuilder().setName("shop").build();
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();
  private final Queue<ListProblemsResponse> earlierProblems = new ConcurrentLinkedQueue<>();
  private StatusResponse status = READY;
  private ListProblemsResponse problems = ListProblemsResponse.getDefaultInstance();
  private SummarizeQueueResponse queue = SummarizeQueueResponse.getDefaultInstance();
  private VerifyStateResponse verified = EQUAL;
  private final List<RouteRequest> routeRequests = new CopyOnWriteArrayList<>();
  private RouteResponse routed = RouteResponse.getDefaultInstance();
  private static final String ID = "0199c5d0a1b0010000";

  private Server server;

  @BeforeEach
  void listen() throws Exception {
    server =
        OkHttpServerBuilder.forPort(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                InsecureServerCredentials.create())
            .addService(
                new ClusterGrpc.ClusterImplBase() {
                  @Override
                  public void status(StatusRequest request, StreamObserver<StatusResponse> reply) {
                    reply.onNext(status);
                    reply.onCompleted();
                  }

                  @Override
                  public void verifyState(
                      VerifyStateRequest request, StreamObserver<VerifyStateResponse> reply) {
                    reply.onNext(verified);
                    reply.onCompleted();
                  }
                })
            .addService(
                new DiagnosticsGrpc.DiagnosticsImplBase() {
                  @Override
                  public void route(RouteRequest request, StreamObserver<RouteResponse> reply) {
                    routeRequests.add(request);
                    if (request.getSender().equals("x")) {
                      reply.onError(
                          Status.INVALID_ARGUMENT.withDescription("'x' is").asRuntimeException());
                      return;
                    }
                    reply.onNext(routed);
                    reply.onCompleted();
                  }
                })
            .addService(
                new QueueAdminGrpc.QueueAdminImplBase() {
                  @Override
                  public void summarizeQueue(
                      SummarizeQueueRequest request, StreamObserver<SummarizeQueueResponse> reply) {
                    reply.onNext(queue);
                    reply.onCompleted();
                  }

                  @Override
                  public void why(WhyRequest request, StreamObserver<WhyResponse> reply) {
                    if (!request.getId().equals(ID)) {
                      reply.onError(
                          Status.NOT_FOUND.withDescription("no such message").asRuntimeException());
                      return;
                    }
                    reply.onNext(WhyResponse.newBuilder().setId(ID).setMore(true).build());
                    reply.onCompleted();
                  }
                })
            .addService(
                new StatisticsGrpc.StatisticsImplBase() {
                  @Override
                  public void getStatistics(
                      GetStatisticsRequest request, StreamObserver<GetStatisticsResponse> reply) {
                    boolean isFirst = request.getPaged() && request.getCursor().isEmpty();
                    reply.onNext(
                        isFirst
                            ? FIRST_PAGE
                            : GetStatisticsResponse.newBuilder().addRows(lastRow).build());
                    reply.onCompleted();
                  }
                })
            .addService(
                new TrafficGrpc.TrafficImplBase() {
                  @Override
                  public void getTraffic(
                      GetTrafficRequest request, StreamObserver<GetTrafficResponse> reply) {
                    reply.onNext(
                        GetTrafficResponse.newBuilder()
                            .addMinutes(TrafficMinute.newBuilder().setDelivered(5).setBounced(1))
                            .addMinutes(TrafficMinute.newBuilder().setDelivered(7))
                            .build());
                    reply.onCompleted();
                  }

                  @Override
                  public void listProblems(
                      ListProblemsRequest request, StreamObserver<ListProblemsResponse> reply) {
                    reply.onNext(Objects.requireNonNullElse(earlierProblems.poll(), problems));
                    reply.onCompleted();
                  }
                })
            .build()
            .start();
  }

  @AfterEach
  void stop() throws Exception {
    server.shutdownNow().awaitTermination();
  }

  private static ReplicaChecksum replica(String node, String digest) {
    return ReplicaChecksum.newBuilder()
        .setGroup("shard-0")
        .setNode(node)
        .setIndex(17)
        .setDigest(digest)
        .build();
  }

  private int run(String... args) {
    return Main.run(new PrintWriter(out, true), new PrintWriter(err, true), Ansi.OFF, args);
  }

  private String address() {
    return "127.0.0.1:" + server.getPort();
  }

  @Test
  void an_argument_that_the_locale_has_damaged_is_refused() {
    StringWriter errors = new StringWriter();
    PrintWriter writer = new PrintWriter(errors, true);

    assertThat(
            Main.run(
                writer,
                writer,
                Ansi.OFF,
                "suppression",
                "add",
                "j\ufffdrgen@example.com",
                "--help"))
        .isEqualTo(2);
    assertThat(errors.toString()).contains("argument 3", "LC_ALL=C.UTF-8");
  }

  @Test
  void status_begins_with_mail_and_problems_and_shows_raft_only_on_request() {
    assertThat(run("status", "--server", address())).isZero();
    assertThat(out.toString())
        .startsWith(
            """
            Mail: 1234567 waiting (0 deferred, 0 held); last hour: 12 delivered, 1 bounced

            Problems: none

            Cluster demo, seen from n1: ready
            """)
        .containsPattern("n1 +up")
        .containsPattern("default +1234567")
        .doesNotContain("shard-0", "EPOCH");
    assertThat(err.toString()).isEmpty();
    assertThat(run("status", "--raft", "--server", address())).isZero();
    assertThat(out.toString()).containsPattern("shard-0 +n1 +3").contains("EPOCH");
  }

  @Test
  void status_fails_for_a_critical_problem_but_not_for_a_warning() {
    Problem warning =
        problem("webhook", "Webhook shop fails").toBuilder().setRemedy("retry").build();
    problems = ListProblemsResponse.newBuilder().addProblems(warning).build();
    assertThat(run("status", "--server", address())).isZero();
    assertThat(out.toString())
        .contains(
            """
            Problems:
            WARNING   Webhook shop fails
                      policy: 550 no
                      What to do: retry
            """);
    problems =
        problems.toBuilder().addProblems(0, warning.toBuilder().setSeverity("critical")).build();
    assertThat(run("status", "--server", address())).isEqualTo(1);
    out.getBuffer().setLength(0);
    assertThat(run("status", "--server", address(), "--output", "json")).isEqualTo(1);
    JsonObject json = JsonParser.parseString(out.toString()).getAsJsonObject();
    assertThat(json.get("node").getAsString()).isEqualTo("n1");
    assertThat(json.getAsJsonArray("problems")).hasSize(2);
  }

  @Test
  void an_export_of_the_statistics_has_all_pages_and_fails_if_rows_are_summed() {
    assertThat(run("stats", "--by", "account", "--csv", "--server", address())).isZero();
    assertThat(out.toString().lines().map(line -> line.substring(0, line.indexOf(','))))
        .containsExactly("account", "news", "shop");
    assertThat(err.toString()).isEmpty();

    lastRow = StatisticsRow.newBuilder().setOther(true).build();
    assertThat(run("stats", "--by", "account", "--csv", "--server", address())).isEqualTo(1);
    assertThat(err.toString()).contains("The export is incomplete");
    assertThat(run("stats", "--by=account", "--csv", "--limit=1", "--server", address())).isZero();
  }

  @Test
  void a_command_fails_if_the_disk_of_its_output_is_full() throws IOException {
    Path full = Path.of("/dev/full");
    try (PrintWriter cut = new PrintWriter(Files.newOutputStream(full), true, UTF_8)) {
      int status =
          Main.run(cut, new PrintWriter(err), Ansi.OFF, "stats", "--csv", "--server", address());
      assertThat(Main.checkOutput(status, cut, new PrintWriter(err), full)).isEqualTo(1);
    }
    assertThat(err.toString()).contains("cannot write the output");
  }

  @Test
  void status_waits_for_the_check_of_the_queue_and_fails_if_a_node_does_not_answer() {
    earlierProblems.add(ListProblemsResponse.newBuilder().setCounting(true).build());
    problems =
        ListProblemsResponse.newBuilder()
            .addProblems(problem("standstill", "Mail stands still"))
            .build();
    assertThat(run("status", "--server", address())).isZero();
    assertThat(out.toString()).contains("Mail stands still");

    problems = problems.toBuilder().setIncomplete(true).addMissingNodes("n2").build();
    assertThat(run("status", "--output", "json", "--server", address())).isEqualTo(1);
    assertThat(out.toString()).contains("\"incomplete\": true");
  }

  private static Problem problem(String kind, String text) {
    return Problem.newBuilder()
        .setSeverity("warning")
        .setKind(kind)
        .setText(text)
        .setCause("policy: 550 no")
        .build();
  }

  @Test
  void status_prints_the_reason_and_exits_with_1_if_the_node_is_not_ready() {
    status = READY.toBuilder().setReady(false).setReason("no majority").build();
    assertThat(run("status", "--server", address())).isEqualTo(1);
    assertThat(out.toString()).contains("not ready: no majority");
  }

  @Test
  void misspelled_commands_and_options_get_a_suggestion() {
    assertThat(run("startt")).isEqualTo(2);
    assertThat(err.toString()).contains("unknown command 'startt'; did you mean start?");
    assertThat(run("status", "--sever", "x")).isEqualTo(2);
    assertThat(err.toString()).contains("--server");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          mailq -v     | command 'mailq'; did you mean "mailraft message list"
          reload       | systemctl reload mailraft
          node list    | command 'node list'; did you mean "mailraft status"?
          check        | "mailraft config check" or "mailraft domain check"
          account ad x | command 'account ad'; did you mean add?
          config xyzzy | known here: apply, check,
          """)
  void an_unknown_command_gets_one_line_with_a_proposal(String command, String proposal) {
    assertThat(run(command.split(" ", -1))).isEqualTo(2);
    assertThat(err.toString())
        .startsWith("mailraft: unknown command")
        .contains(proposal)
        .hasLineCount(1);
  }

  @Test
  void an_empty_queue_is_a_success_but_not_one_that_is_still_being_counted() {
    assertThat(run("queue", "--server", address(), "--by", "account", "--timeout", "1s"))
        .isEqualTo(1);
    assertThat(out.toString()).contains("still being counted");
    queue = SummarizeQueueResponse.newBuilder().setCountedMillis(1).setNowMillis(1).build();
    assertThat(run("queue", "--server", address())).isZero();
    assertThat(out.toString()).endsWith("No mail waits.\n");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          status --timeout 10           | is not a duration
          send a@example.com --wait 60  | is not a duration
          top --interval 26s            | --interval must be 1s to 25s
          stats --by domain             | is not one of account, sender-domain,
          backup file --output json     | no output in JSON
          restore file --output json    | no output in JSON
          suppression export -o json    | no output in JSON
          """)
  void a_value_that_a_command_cannot_use_is_refused(String command, String error) {
    assertThat(run(command.split(" ", -1))).isEqualTo(2);
    assertThat(err.toString()).contains(error);
  }

  @Test
  void times_can_be_dates() {
    assertThat(new PastTime().convert("2026-11-01")).isEqualTo("2026-11-01T00:00:00Z");
    assertThat(new PastTime().convert("2026-11-01T10:00+02:00")).isEqualTo("2026-11-01T08:00:00Z");
    assertThat(Times.future("2999-01-31")).isEqualTo("2999-01-31T00:00:00Z");
    assertThat(run("stats", "--since", "2026-13-01")).isEqualTo(2);
    assertThat(err.toString()).contains("'2026-13-01' is not a time, like 2030-01-31");
    assertThat(run("account", "add", "--generate", "--expire", "2020-01-01", "a")).isEqualTo(2);
    assertThat(err.toString()).contains("'2020-01-01' is in the past");
  }

  @Test
  void help_for_an_unknown_command_is_an_error() {
    assertThat(run("startt", "--help")).isEqualTo(2); // "mailraft help startt"
    assertThat(err.toString()).contains("'startt'; did you mean start?");
    assertThat(run("message", "cancle", "--help")).isEqualTo(2);
    assertThat(err.toString()).contains("'message cancle'; did you mean cancel?");
    assertThat(out.toString()).isEmpty();
    assertThat(run("message", "cancel", "--help")).isZero();
  }

  @Test
  void status_exits_with_1_if_a_node_is_missing_and_never_shows_it_as_live() {
    status =
        READY.toBuilder()
            .addNodes(NodeStatus.newBuilder().setName("n2").setEpoch(7).setUnknown(true))
            .build();
    assertThat(run("status", "--server", address())).isEqualTo(1);
    assertThat(out.toString()).containsPattern("n2 +unknown");
    status = READY.toBuilder().addNodes(NodeStatus.newBuilder().setName("n3")).build();
    assertThat(run("status", "--server", address())).isEqualTo(1);
    assertThat(out.toString()).containsPattern("n3 +DOWN");
  }

  @Test
  void json_output_has_all_fields_and_no_other_text() {
    assertThat(run("status", "--server", address(), "--output", "json")).isZero();
    assertThat(out.toString().strip()).startsWith("{").endsWith("}").contains("\"held\": 0");
  }

  @Test
  void control_characters_from_a_node_are_replaced() {
    status = READY.toBuilder().setReady(false).setReason("\u001b[2Jgone").build();
    run("status", "--server", address());
    assertThat(out.toString()).contains("?[2Jgone").doesNotContain("\u001b");
  }

  @Test
  void i8_verify_state_exits_with_0_if_replicas_are_equal() {
    assertThat(run("verify-state", "--server", address())).isZero();
    assertThat(out.toString())
        .containsPattern("shard-0 +n1 +17")
        .contains("All replicas hold the same state.");
  }

  @Test
  void i8_verify_state_exits_with_1_if_replicas_differ() {
    verified =
        VerifyStateResponse.newBuilder()
            .addReplicas(replica("n1", "abcdef"))
            .addReplicas(replica("n2", "123456"))
            .build();
    assertThat(run("verify-state", "--server", address())).isEqualTo(1);
    assertThat(out.toString()).contains("do not hold the same state");
  }

  @Test
  void i8_verify_state_exits_with_4_and_names_the_nodes_that_do_not_answer() {
    verified =
        EQUAL.toBuilder()
            .addReplicas(
                ReplicaChecksum.newBuilder()
                    .setGroup("shard-0")
                    .setNode("n3")
                    .setError("unreachable"))
            .build();
    assertThat(run("verify-state", "--server", address())).isEqualTo(4);
    assertThat(out.toString())
        .contains("unreachable")
        .contains("Equal: n1. No complete answer: n3.");
    verified = VerifyStateResponse.newBuilder().setEqual(true).build();
    assertThat(run("verify-state", "--server", address())).isEqualTo(4);
  }

  @Test
  void route_prints_the_zone_the_rule_and_skipped_zones() {
    routed =
        RouteResponse.newBuilder()
            .setListener("feeder")
            .setTrusted(true)
            .addRoutes(
                RecipientRoute.newBuilder()
                    .setRecipient("a@gmail.example")
                    .setZone("gmail")
                    .setRule("recipientDomains")
                    .setMatch("*.example")
                    .addRefused(
                        RefusedZone.newBuilder()
                            .setZone("no\u001bwhere")
                            .setRule("X-Sending-Zone")
                            .setReason("unknown")))
            .addRoutes(
                RecipientRoute.newBuilder()
                    .setRecipient("b@example.org")
                    .setZone("default")
                    .setRule("default"))
            .build();
    assertThat(
            run(
                "route",
                "--server",
                address(),
                "--from",
                "you@example.com",
                "--to",
                "a@gmail.example",
                "--to=b@example.org",
                "--header",
                "X-Sending-Zone: nowhere",
                "--header=X-A: b",
                "--client",
                "192.0.2.1",
                "--listener",
                "feeder"))
        .isZero();
    assertThat(routeRequests)
        .containsExactly(
            RouteRequest.newBuilder()
                .setSender("you@example.com")
                .addRecipients("a@gmail.example")
                .addRecipients("b@example.org")
                .addHeaders("X-Sending-Zone: nowhere")
                .addHeaders("X-A: b")
                .setOrigin("192.0.2.1")
                .setListener("feeder")
                .build());
    assertThat(out.toString())
        .isEqualTo(
            """
            RECIPIENT        ZONE     RULE              MATCH
            a@gmail.example  gmail    recipientDomains  *.example
            b@example.org    default  default           -

            RECIPIENT        SKIPPED ZONE  RULE            REASON
            a@gmail.example  no?where      X-Sending-Zone  unknown

            Listener feeder uses X-Sending-Zone
            """);
  }

  @Test
  void route_exits_with_2_and_prints_the_error_for_an_invalid_message() {
    assertThat(run("route", "--server", address())).isEqualTo(2);
    assertThat(err.toString())
        .startsWith("mailraft: Missing required option: '--to")
        .endsWith("\"mailraft route --help\" shows the arguments and options\n");
    assertThat(run("route", "--server", address(), "--to", "a@b.example", "--from", "x"))
        .isEqualTo(2);
    assertThat(err.toString()).contains("'x' is");
    assertThat(out.toString()).isEmpty();
    assertThat(routeRequests).hasSize(1);
  }

  @Test
  void why_exits_with_1_without_usage_text_if_the_message_is_unknown() {
    assertThat(run("why", "--server", address(), "0199c5d0a1b0010009")).isEqualTo(1);
    assertThat(err.toString().strip()).isEqualTo("no such message");
    assertThat(out.toString()).isEmpty();
  }

  @Test
  void the_delivery_number_0_is_refused_and_does_not_cancel_all_deliveries() {
    assertThat(run("message", "cancel", "--server", address(), ID, "0", "--reason", "x"))
        .isEqualTo(2);
    assertThat(err.toString()).contains("the number of a delivery must be positive: 0");
  }

  @Test
  void why_says_if_there_are_more_deliveries() {
    assertThat(run("why", "--server", address(), ID)).isZero();
    assertThat(out.toString()).endsWith("add its number to the command.\n");
  }

  @Test
  void commands_print_the_address_of_an_unreachable_node_and_exit_with_3() throws Exception {
    String unusedAddress;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      unusedAddress = "127.0.0.1:" + socket.getLocalPort();
    }
    assertThat(run("status", "--server", unusedAddress)).isEqualTo(3);
    assertThat(err.toString().strip())
        .isEqualTo(
            "mailraft: cannot reach a node at "
                + unusedAddress
                + "; start it (a start takes some seconds), or select another one with --server,"
                + " -c or -d");
    assertThat(out.toString()).isEmpty();
  }

  @Test
  void a_host_without_an_address_and_a_port_of_another_service_are_named() throws Exception {
    assertThat(run("status", "--server", "nohost.invalid:9090")).isEqualTo(3);
    assertThat(err.toString().strip())
        .isEqualTo(
            "mailraft: cannot reach nohost.invalid:9090: the name of the host has no address");

    err.getBuffer().setLength(0);
    try (ServerSocket smtp = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Thread greeting =
          Thread.startVirtualThread(() -> {
            try (Socket client = smtp.accept()) {
              client.getOutputStream().write("220 mx.example.com ESMTP\r\n".getBytes(UTF_8));
              client.getInputStream().readAllBytes();
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          });
      String address = "127.0.0.1:" + smtp.getLocalPort();
      assertThat(run("status", "--server", address)).isEqualTo(3);
      assertThat(err.toString().strip())
          .isEqualTo("mailraft: " + address + " is not the admin port of a Mailraft node");
      greeting.join();
    }
  }

  @Test
  void commands_exit_with_2_after_an_invalid_command_line() {
    assertThat(run("status", "--server", "nonsense")).isEqualTo(2);
    assertThat(err.toString()).contains("'nonsense' is not HOST:PORT");
    assertThat(run("no-such-command")).isEqualTo(2);
    assertThat(run("status", "--output", "xml")).isEqualTo(2);
    assertThat(run("demo", "--messages", "1")).isEqualTo(2);
  }

  @Test
  void version_prints_the_version_of_the_build() {
    assertThat(run("--version")).isZero();
    assertThat(out.toString().strip())
        .matches("mailraft [0-9]+\\.[0-9]+\\.[0-9]+(-SNAPSHOT)?(\\+[0-9a-f]{7})?");
  }
}
