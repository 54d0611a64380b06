package io.mailraft.ingress.smtp;

import static io.mailraft.ingress.smtp.AccessRun.ALICE;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.Envelope;
import io.mailraft.config.node.ListenerAuth;
import io.mailraft.config.value.Cidr;
import io.mailraft.policy.http.BrokenAnswers;
import io.mailraft.policy.http.HookServer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Sender checks in the format of ZoneMTA's http-config, for messages by SMTP. */
class ConfigHookTest {
  private static final String CONTENT = "Subject: x\r\n\r\nbody\r\n.\r\n";

  @TempDir private Path directory;
  private AccessRun run;
  private HookServer server;

  @BeforeEach
  void open() throws Exception {
    run = new AccessRun(directory);
    server = run.server(HookServer.json("{}"));
  }

  @AfterEach
  void close() throws Exception {
    run.close();
  }

  private Listener listener() throws Exception {
    return run.withConfig(server).listen(ListenerAuth.OPTIONAL);
  }

  private Envelope sent(Listener listener) throws Exception {
    RawClient client = listener.addressed();
    assertThat(client.data(CONTENT)).startsWith("250 ");
    return listener.uploads.stored.getLast().envelope();
  }

  @Test
  void the_request_has_the_fields_of_zonemta() throws Exception {
    Listener listener = run.withUsers().withConfig(server).listen(ListenerAuth.OPTIONAL);
    RawClient client = listener.greeted();
    client.ask("AUTH PLAIN " + ALICE, "235 ");
    client.address();
    HookServer.Asked asked = server.asked.getFirst();
    assertThat(asked.method()).isEqualTo("POST");
    assertThat(asked.uri()).isEqualTo("/config");
    assertThat(asked.body().split("&", -1))
        .containsExactly(
            "from=sender%40example.com",
            "origin=127.0.0.1",
            "originhost=%5B127.0.0.1%5D",
            "transhost=client.example",
            "transtype=ESMTPA",
            "user=alice");
    assertThat(client.data(CONTENT)).startsWith("250 ");
    assertThat(server.asked).hasSize(1);
  }

  @Test
  void the_request_has_the_client_name_that_a_proxy_has_sent() throws Exception {
    RawClient client =
        run.withConfig(server)
            .listen(
                ListenerAuth.OPTIONAL,
                settings -> settings.xclient = List.of(Cidr.parse("127.0.0.1/32")))
            .greeted();
    client.ask("XCLIENT ADDR=192.0.2.7 NAME=web.example", "220 ");
    client.ask("HELO web", "250 ");
    client.ask("MAIL FROM:<a@b.example>", "250 ");
    assertThat(server.asked.getFirst().body()).contains("origin=192.0.2.7&originhost=web.example&");
  }

  @Test
  void it_may_change_sender_time_and_zone_and_give_keys() throws Exception {
    Listener listener = listener();
    server.answer(
        HookServer.json(
            """
            { "rewriteFrom": "other@example.org", "deferDelivery": 60000, "sendingZone": "bulk",
              "dkim": { "hashAlgo": "sha256", "keys": {
                "domainName": "example.org", "keySelector": "s1", "privateKey": "-----BEGIN" } },
              "unknown": [1, {"a": null}] }
            """));
    Envelope envelope = sent(listener);
    assertThat(envelope.getSender()).isEqualTo("other@example.org");
    assertThat(envelope.getSendAtMillis()).isEqualTo(Listener.NOW.toEpochMilli() + 60_000);
    assertThat(envelope.getDkim().getHashAlgo()).isEqualTo("sha256");
    assertThat(envelope.getDkim().getKeysList())
        .singleElement()
        .satisfies(key -> {
          assertThat(key.getDomainName()).isEqualTo("example.org");
          assertThat(key.getKeySelector()).isEqualTo("s1");
          assertThat(key.getId()).isEqualTo("stored -----BEGIN");
        });
    assertThat(listener.uploads.stored.getLast().recipients().getFirst().getZone())
        .isEqualTo("bulk");
    server.answer(
        HookServer.json(
            """
            {"dkim": {"keys": [
              {"domainName": "a.example", "keySelector": "a", "privateKey": "x"},
              {"domainName": "b.example", "keySelector": "b", "privateKey": "y"}]}}
            """));
    assertThat(sent(listener).getDkim().getKeysList()).hasSize(2);
    server.answer(HookServer.status(204));
    assertThat(sent(listener).getSender()).isEqualTo("sender@example.com");
  }

  @Test
  void it_may_refuse_with_its_own_words() throws Exception {
    Listener listener = listener();
    RawClient client = listener.greeted();
    server.answer(HookServer.json("{\"error\": \"No more\\r\\n250 today\", \"code\": 552}"));
    assertThat(client.ask("MAIL FROM:<a@b.example>", "552 5.7.1 "))
        .isEqualTo("552 5.7.1 No more??250 today");
    server.answer(HookServer.json("{\"error\": \"Later\", \"code\": 450}"));
    client.ask("MAIL FROM:<a@b.example>", "450 4.7.1 Later");
    server.answer(HookServer.json("{\"error\": true}"));
    client.ask("MAIL FROM:<a@b.example>", "550 5.7.1 Message refused");
    client.expectInStep();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{\"error\": \"x\", \"code\": 450}                   | 450 4.7.1 x",
        "{\"error\": \"x\", \"code\": \"451\"}                 | 451 4.7.1 x",
        "{\"error\": \"x\", \"code\": 599}                   | 599 5.7.1 x",
        "{\"error\": \"x\", \"code\": null}                  | 550 5.7.1 x",
        "{\"error\": \"4.2.1 x\"}                            | 450 4.2.1 x",
        "{\"error\": \"452 4.2.1 x\"}                        | 452 4.2.1 x",
        "{\"error\": \"5.1.8 x\"}                            | 550 5.1.8 x",
        "{\"error\": \"5.1.8 x\", \"code\": 450}             | 450 4.7.1 x",
        "{\"error\": \"450 4.2.1 x\", \"code\": 550}         | 550 5.7.1 x",
        "{\"error\": \"500 messages a day\"}                 | 550 5.7.1 500 messages a day",
        "{\"error\": \"x\", \"code\": 250}                   | 451 4.7.1 x",
        "{\"error\": \"x\", \"code\": 221}                   | 451 4.7.1 x",
        "{\"error\": \"x\", \"code\": 45}                    | 451 4.7.1 x",
        "{\"error\": \"x\", \"code\": -421}                  | 451 4.7.1 x",
        "{\"error\": \"x\", \"code\": 1e30}                  | 451 4.7.1 x",
        "{\"error\": \"x\", \"code\": \"4.7.1\"}               | 451 4.3.0",
        "{\"code\": 450}                                   | 450 4.7.1 Message refused",
        "{\"error\": null, \"code\": 554}                    | 554 5.7.1 Message refused",
        "{\"error\": \"x\", \"error\": null}                 | 451 4.3.0",
        "{\"code\": 200}                                   | 250 2.1.0"
      })
  void a_code_keeps_its_class_and_an_error_never_admits(String answer, String reply)
      throws Exception {
    Listener listener = listener();
    server.answer(HookServer.json(answer));
    listener.greeted().ask("MAIL FROM:<a@b.example>", reply);
  }

  @Test
  void a_421_is_passed_on_and_ends_the_session() throws Exception {
    Listener listener = listener();
    server.answer(HookServer.json("{\"error\": \"Come back later\", \"code\": 421}"));
    RawClient client = listener.greeted();
    client.ask("MAIL FROM:<a@b.example>", "421 4.7.1 Come back later");
    client.expectClosed();
  }

  @Test
  void an_answer_that_breaks_off_admits_nothing() throws Exception {
    String ok = "HTTP/1.1 200 OK\r\n";
    String json = "Content-Type: application/json\r\n";
    for (String answer :
        List.of(
            "",
            ok,
            ok + "\r\n",
            ok.replace("1.1", "1.0") + "\r\n",
            ok + json,
            ok + json + "\r\n",
            ok + json + "\r\n{\"error\": \"x\"",
            ok + "Content-Length: 40\r\n\r\n",
            ok + "Content-Length: 40\r\n\r\n{}",
            ok + "Transfer-Encoding: chunked\r\n\r\n",
            ok + "Transfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n")) {
      // A new listener for each answer, because the circuit breaker would soon skip the calls.
      try (BrokenAnswers broken = new BrokenAnswers()) {
        run.withConfig(broken.config());
        RawClient client = run.listen(ListenerAuth.OPTIONAL).greeted();
        broken.answer(answer, false);
        client.ask("MAIL FROM:<a@b.example>", "451 4.3.0 ");
        broken.answer(answer, true);
        client.ask("MAIL FROM:<a@b.example>", "451 4.3.0 ");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
        "HTTP/1.1 204 No Content\r\n\r\n",
        "HTTP/1.0 200 OK\r\n\r\n{}"
      })
  void a_complete_answer_without_a_decision_admits(String answer) throws Exception {
    try (BrokenAnswers simple = new BrokenAnswers()) {
      run.withConfig(simple.config());
      simple.answer(answer, false);
      run.listen(ListenerAuth.OPTIONAL).greeted().ask("MAIL FROM:<a@b.example>", "250 ");
    }
  }

  @Test
  void an_invalid_answer_is_a_temporary_error() throws Exception {
    Listener listener = listener();
    RawClient client = listener.greeted();
    for (String nonsense :
        List.of(
            "nonsense",
            "[]",
            "{",
            "{} {}",
            "{\"deferDelivery\": \"soon\"}",
            "{\"rewriteFrom\": \"no address\"}",
            "{\"rewriteFrom\": \"a@b.example>\\r\\nRCPT\"}",
            "{\"rewriteFrom\": 5}",
            "{\"rewriteFrom\": \"\u00e4@b.example\"}",
            "{\"dkim\": {\"keys\": [{\"domainName\": \"a.example\"}]}}",
            "{\"x\": " + "[".repeat(100_000) + "}")) {
      server.answer(HookServer.json(nonsense));
      client.ask("MAIL FROM:<a@b.example>", "451 4.3.0 ");
    }
    server.answer(HookServer.bytes(100 << 20));
    client.ask("MAIL FROM:<a@b.example>", "451 4.3.0 ");
    server.answer(HookServer.status(500));
    client.ask("MAIL FROM:<a@b.example>", "451 4.3.0 ");
    server.answer(HookServer.json("{}"));
    client.ask("MAIL FROM:<a@b.example>", "250 ");
    client.ask("RSET", "250 ");
    server.close();
    client.ask("MAIL FROM:<a@b.example>", "451 4.3.0 ");
  }
}
