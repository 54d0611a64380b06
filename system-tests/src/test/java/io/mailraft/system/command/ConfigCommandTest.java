package io.mailraft.system.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.okhttp.OkHttpServerBuilder;
import io.grpc.stub.StreamObserver;
import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.ApplyDocumentResponse;
import io.mailraft.api.admin.DiagnosticsGrpc;
import io.mailraft.api.admin.DocumentHistoryRequest;
import io.mailraft.api.admin.DocumentHistoryResponse;
import io.mailraft.api.admin.DocumentVersion;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.admin.EffectiveSetting;
import io.mailraft.api.admin.EffectiveSettingsRequest;
import io.mailraft.api.admin.EffectiveSettingsResponse;
import io.mailraft.api.admin.FunctionDecision;
import io.mailraft.api.admin.GetDocumentRequest;
import io.mailraft.api.admin.GetDocumentResponse;
import io.mailraft.api.admin.TestReplyRequest;
import io.mailraft.api.admin.TestReplyResponse;
import io.mailraft.api.admin.TestScriptRequest;
import io.mailraft.api.admin.TestScriptResponse;
import io.mailraft.ops.Main;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.Help.Ansi;

/** {@code mailraft config} with a fake admin API. */
class ConfigCommandTest {
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();
  private final List<ApplyDocumentRequest> applied = new CopyOnWriteArrayList<>();
  private final List<GetDocumentRequest> documentRequests = new CopyOnWriteArrayList<>();
  private final List<TestReplyRequest> triedReplies = new CopyOnWriteArrayList<>();
  private ApplyDocumentResponse answer = ApplyDocumentResponse.getDefaultInstance();
  private Optional<Status> error = Optional.empty();
  private Server server;
  @TempDir private Path directory;

  @BeforeEach
  void listen() throws Exception {
    server =
        OkHttpServerBuilder.forPort(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                InsecureServerCredentials.create())
            .addService(
                new DocumentsGrpc.DocumentsImplBase() {
                  @Override
                  public void applyDocument(
                      ApplyDocumentRequest request, StreamObserver<ApplyDocumentResponse> reply) {
                    applied.add(request);
                    reply(reply, answer);
                  }

                  @Override
                  public void getDocument(
                      GetDocumentRequest request, StreamObserver<GetDocumentResponse> reply) {
                    documentRequests.add(request);
                    reply(
                        reply,
                        GetDocumentResponse.newBuilder()
                            .setVersion(request.getVersion() == 0 ? 9 : request.getVersion())
                            .setYaml(
                                request.getWithVersion() ? "version: 9\nzones: {}" : "zones: {}\n")
                            .build());
                  }

                  @Override
                  public void effectiveSettings(
                      EffectiveSettingsRequest request,
                      StreamObserver<EffectiveSettingsResponse> reply) {
                    reply(
                        reply,
                        EffectiveSettingsResponse.newBuilder()
                            .addSettings(
                                EffectiveSetting.newBuilder()
                                    .setKey("node.id")
                                    .setValue("n1")
                                    .setOrigin("/etc/m.yaml:3"))
                            .addSettings(
                                EffectiveSetting.newBuilder()
                                    .setKey("dns.servers")
                                    .setValue("[]")
                                    .setOrigin("default"))
                            .build());
                  }

                  @Override
                  public void documentHistory(
                      DocumentHistoryRequest request,
                      StreamObserver<DocumentHistoryResponse> reply) {
                    reply(
                        reply,
                        DocumentHistoryResponse.newBuilder()
                            .addVersions(
                                DocumentVersion.newBuilder()
                                    .setVersion(9)
                                    .setAuthor("ann@host")
                                    .setTimeMillis(1_767_225_600_500L)
                                    .setComment("new\u001b pool")
                                    .setYamlBytes(1234))
                            .addVersions(DocumentVersion.newBuilder().setVersion(8).setAuthor("n1"))
                            .build());
                  }
                })
            .addService(
                new DiagnosticsGrpc.DiagnosticsImplBase() {
                  @Override
                  public void testReply(
                      TestReplyRequest request, StreamObserver<TestReplyResponse> reply) {
                    triedReplies.add(request);
                    reply(
                        reply,
                        TestReplyResponse.newBuilder()
                            .setCategory("mailbox_full")
                            .setAction("bounce")
                            .setRule("phrase \u001b[2J\"mailbox full\"")
                            .setText("552 5.2.2 mailbox full")
                            .build());
                  }

                  @Override
                  public void testScript(
                      TestScriptRequest request, StreamObserver<TestScriptResponse> reply) {
                    reply(
                        reply,
                        TestScriptResponse.newBuilder()
                            .addDecisions(
                                FunctionDecision.newBuilder()
                                    .setFunction("headers")
                                    .setDecision("zone " + request.getCode()))
                            .setSender(request.getSender())
                            .addAllRecipients(request.getRecipientsList())
                            .setHeaders(request.getHeaders())
                            .build());
                  }
                })
            .build()
            .start();
  }

  private <T> void reply(StreamObserver<T> observer, T value) {
    if (error.isPresent()) {
      observer.onError(error.get().asRuntimeException());
      return;
    }
    observer.onNext(value);
    observer.onCompleted();
  }

  @AfterEach
  void stop() throws Exception {
    server.shutdownNow().awaitTermination();
  }

  private int run(String... args) {
    List<String> arguments = new ArrayList<>(List.of("config"));
    arguments.addAll(Arrays.asList(args));
    arguments.addAll(List.of("--server", "127.0.0.1:" + server.getPort()));
    return Main.run(
        new PrintWriter(out, true),
        new PrintWriter(err, true),
        Ansi.OFF,
        arguments.toArray(String[]::new));
  }

  private String file(String text) throws Exception {
    return Files.writeString(directory.resolve("cluster.yaml"), text).toString();
  }

  @Test
  void apply_sends_the_file_and_prints_the_difference() throws Exception {
    answer =
        ApplyDocumentResponse.newBuilder()
            .setVersion(10)
            .setPreviousVersion(9)
            .setChanged(true)
            .setDiff("--- a\n+++ b\n@@ -1 +1 @@\n-zones: {}\n+zones: \u001b[2J{}\n")
            .putReroutes("old", "bulk")
            .build();
    String file = file("zones: { b\u00fcro: {} }\n");
    assertThat(run("apply", "-f", file, "--reason", "why", "--author", "ann")).isZero();
    assertThat(applied)
        .containsExactly(
            ApplyDocumentRequest.newBuilder()
                .setYaml("zones: { b\u00fcro: {} }\n")
                .setName(file)
                .setComment("why")
                .setAuthor("ann")
                .build());
    assertThat(out.toString())
        .isEqualTo(
            """
            --- a
            +++ b
            @@ -1 +1 @@
            -zones: {}
            +zones: ?[2J{}

            Mail of removed zone old moves to bulk
            Version 10 applied; it replaces version 9
            """);
  }

  @Test
  void the_default_author_is_the_user_and_the_host() throws Exception {
    assertThat(run("apply", "--file", file("zones: {}"), "--dry-run")).isZero();
    assertThat(applied.getFirst().getAuthor())
        .startsWith(System.getProperty("user.name") + "@")
        .hasSizeGreaterThan(System.getProperty("user.name").length() + 1);
    assertThat(applied.getFirst().getDryRun()).isTrue();
    assertThat(out.toString()).isEqualTo("No change: the document equals version 0\n");
  }

  @Test
  void apply_reads_standard_input() {
    InputStream before = System.in;
    System.setIn(new ByteArrayInputStream("zones: {}".getBytes(StandardCharsets.UTF_8)));
    try {
      assertThat(run("apply", "-f", "-", "-o", "json")).isZero();
    } finally {
      System.setIn(before);
    }
    assertThat(applied.getFirst().getYaml()).isEqualTo("zones: {}");
    assertThat(applied.getFirst().getName()).isEqualTo("stdin");
    assertThat(out.toString().strip()).startsWith("{").endsWith("}").contains("\"diff\": \"\"");
  }

  @Test
  void apply_sends_the_target_zones_of_removed_zones() throws Exception {
    assertThat(
            run("apply", "-f", file("zones: {}"), "--reroute-to", "bulk", "--reroute-to=news=eu"))
        .isZero();
    assertThat(applied.getFirst().getReroutesMap()).isEqualTo(Map.of("*", "bulk", "news", "eu"));
    assertThat(run("apply", "-f", file("zones: {}"), "--reroute-to", "=bulk")).isEqualTo(2);
    assertThat(run("apply", "-f", file("zones: {}"), "--reroute-to", "a", "--reroute-to", "b"))
        .isEqualTo(2);
    assertThat(err.toString())
        .contains("'=bulk' is not ZONE or OLD=ZONE")
        .contains("--reroute-to is given twice for all removed zones");
    assertThat(applied).hasSize(1);
  }

  @Test
  void apply_exits_with_2_and_lists_the_errors_of_an_invalid_document() throws Exception {
    error =
        Optional.of(
            Status.INVALID_ARGUMENT.withDescription("c.yaml:2: zones: \u001b\nc.yaml:3: \u20ac x"));
    assertThat(run("apply", "-f", file("zones: {}"))).isEqualTo(2);
    assertThat(err.toString()).isEqualTo("c.yaml:2: zones: ?\nc.yaml:3: \u20ac x\n");
    assertThat(out.toString()).isEmpty();
  }

  @Test
  void apply_exits_with_1_after_a_conflict_and_if_a_removed_zone_has_mail() throws Exception {
    String difference = "is at version 9\n" + "+ \u20ac line\n".repeat(2000);
    error = Optional.of(Status.ABORTED.withDescription(difference));
    assertThat(run("apply", "-f", file("zones: {}"))).isEqualTo(1);
    assertThat(err.toString()).isEqualTo(difference);
    error = Optional.of(Status.FAILED_PRECONDITION.withDescription("the zone a holds 1 queued"));
    assertThat(run("apply", "-f", file("zones: {}"))).isEqualTo(1);
    assertThat(err.toString()).endsWith("the zone a holds 1 queued\n");
  }

  @Test
  void apply_exits_with_3_if_the_node_has_no_majority() throws Exception {
    error = Optional.of(Status.UNAVAILABLE.withDescription("it is not known what came of it"));
    assertThat(run("apply", "-f", file("zones: {}"))).isEqualTo(3);
    assertThat(err.toString())
        .isEqualTo(
            "mailraft: 127.0.0.1:%d answered UNAVAILABLE: it is not known what came of it\n"
                .formatted(server.getPort()));
  }

  @Test
  void unreadable_files_are_rejected_without_a_request_to_the_node() throws Exception {
    String file = directory.resolve("none.yaml").toString();
    assertThat(run("apply", "-f", file)).isEqualTo(2);
    assertThat(err.toString()).contains(file + ": no such file");
    Files.write(directory.resolve("b.yaml"), new byte[] {(byte) 0xff});
    assertThat(run("apply", "-f", directory.resolve("b.yaml").toString())).isEqualTo(2);
    assertThat(err.toString()).contains("is not UTF-8 text");
    assertThat(run("apply", "-f", directory.toString())).isEqualTo(2);
    assertThat(run("apply")).isEqualTo(2);
    assertThat(applied).isEmpty();
  }

  @Test
  void get_effective_prints_the_origin_of_each_setting() {
    assertThat(run("get", "--effective")).isZero();
    assertThat(out.toString())
        .isEqualTo(
            """
            KEY          ORIGIN         VALUE
            node.id      /etc/m.yaml:3  n1
            dns.servers  default        []
            """);
    assertThat(documentRequests).isEmpty();
  }

  @Test
  void get_prints_only_the_document() {
    assertThat(run("get")).isZero();
    assertThat(out.toString()).isEqualTo("version: 9\nzones: {}\n");
    assertThat(run("get", "--version", "7")).isZero();
    assertThat(documentRequests)
        .containsExactly(
            GetDocumentRequest.newBuilder().setWithVersion(true).build(),
            GetDocumentRequest.newBuilder().setVersion(7).setWithVersion(true).build());
    assertThat(run("get", "-o", "json")).isZero();
    assertThat(out.toString()).contains("\"yaml\": \"version: 9\\nzones: {}\"");
    assertThat(run("get", "--version", "0")).isEqualTo(2);
    assertThat(err.toString()).contains("versions start at 1: 0");
    error = Optional.of(Status.NOT_FOUND.withDescription("version 7 is not kept here"));
    assertThat(run("get", "--version", "7")).isEqualTo(1);
    assertThat(err.toString()).endsWith("version 7 is not kept here\n");
  }

  @Test
  void history_prints_a_table() {
    assertThat(run("history")).isZero();
    assertThat(out.toString())
        .isEqualTo(
            """
            VERSION  SET                   AUTHOR    BYTES  REASON
                  9  2026-01-01T00:00:00Z  ann@host   1234  new? pool
                  8  1970-01-01T00:00:00Z  n1            0  -
            """);
    assertThat(run("history", "--output", "json")).isZero();
    assertThat(out.toString()).contains("\"yamlBytes\": 1234");
  }

  @Test
  void rollback_applies_the_earlier_document_if_the_version_is_still_current() {
    assertThat(run("rollback", "7", "--author", "ann", "--reroute-to", "default")).isZero();
    assertThat(applied)
        .containsExactly(
            ApplyDocumentRequest.newBuilder()
                .setYaml("zones: {}\n")
                .setName("version 7")
                .setExpectedVersion(9)
                .setAuthor("ann")
                .setComment("rollback to version 7")
                .putReroutes("*", "default")
                .build());
    assertThat(run("rollback")).isEqualTo(2);
    assertThat(run("rollback", "-1")).isEqualTo(2);
    assertThat(run("rollback", "x")).isEqualTo(2);
    error = Optional.of(Status.NOT_FOUND.withDescription("version 7 is not kept here"));
    assertThat(run("rollback", "7")).isEqualTo(1);
  }

  @Test
  void test_script_prints_decisions_and_the_changed_message() throws Exception {
    String message =
        Files.writeString(directory.resolve("mail.eml"), "Subject: one\r\n\r\nbody\r\n").toString();
    assertThat(run("test-script", file("bulk"), "--message", message)).isZero();
    assertThat(out.toString())
        .isEqualTo(
            """
            headers: zone bulk

            sender:     ann@example.com
            recipients: ada@example.net

            Subject: one
            """);
    assertThat(run("test-script", directory.resolve("no").toString())).isEqualTo(2);
    assertThat(err.toString()).contains("cannot read");
  }

  @Test
  void test_reply_prints_the_category_the_action_and_the_rule() throws Exception {
    assertThat(run("test-reply", "552 5.2.2 Mailbox full", "--host", "mx.example.net")).isZero();
    assertThat(out.toString())
        .isEqualTo(
            """
            category: mailbox_full
            action:   bounce
            rule:     phrase ?[2J"mailbox full"
            text:     552 5.2.2 mailbox full
            """);
    assertThat(run("test-reply", "550 x", "-f", file("replies: []\n"), "-o", "json")).isZero();
    assertThat(out.toString()).contains("\"category\": \"mailbox_full\"");
    assertThat(triedReplies)
        .containsExactly(
            TestReplyRequest.newBuilder()
                .setReply("552 5.2.2 Mailbox full")
                .setHost("mx.example.net")
                .build(),
            TestReplyRequest.newBuilder().setReply("550 x").setYaml("replies: []\n").build());
    assertThat(run("test-reply", "550 x", "-f", directory.resolve("no").toString())).isEqualTo(2);
    assertThat(err.toString()).contains("cannot read");
    assertThat(run("test-reply")).isEqualTo(2);
    error = Optional.of(Status.INVALID_ARGUMENT.withDescription("the reply has no code"));
    assertThat(run("test-reply", "x")).isEqualTo(2);
    assertThat(err.toString()).endsWith("the reply has no code\n");
  }

  @Test
  void config_without_a_subcommand_prints_its_usage() {
    assertThat(run()).isEqualTo(2);
    assertThat(err.toString()).contains("apply").contains("get").contains("rollback");
  }
}
