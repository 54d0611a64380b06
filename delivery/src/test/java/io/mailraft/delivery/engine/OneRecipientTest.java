package io.mailraft.delivery.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.reply.RefusalListener.Refusal;
import io.mailraft.delivery.reply.ShippedRules;
import io.mailraft.delivery.status.SiteStatus;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** One recipient decides nothing about the mail of others. */
class OneRecipientTest {
  private static final String A = "127.0.3.11";
  private static final String B = "127.0.3.12";
  private static final String LISTED = "554 5.7.1 Listed in an RBL";
  private static final String BLOCK = "Client host [" + A + "] blocked using zen.spamhaus.org";

  /** Postfix has asked the host of the recipient's domain. */
  private static final String UNVERIFIED =
      "450 4.1.1 <{}>: Recipient address rejected: unverified address: ";

  private final List<SmtpSink.Received> received = new CopyOnWriteArrayList<>();

  /** Refuses all recipients but good@; {@code {}} in the reply stands for the recipient. */
  private SmtpSink refusing(String reply) throws IOException {
    SinkScript script =
        point ->
            point.stage() == SessionStage.RCPT && !point.argument().startsWith("good@")
                ? SinkAction.reply(reply.replace("{}", point.argument()))
                : SinkAction.PROCEED;
    return SmtpSink.start(SmtpSink.Options.of(received::add).withScript(script));
  }

  private static Outcome send(Rig rig, String recipient) throws InterruptedException {
    return rig.deliver(rig.message(recipient)).getFirst();
  }

  private static void assertOtherMailFlows(Rig rig) throws InterruptedException {
    assertThat(send(rig, "good@to.example")).isInstanceOf(Outcome.Delivered.class);
    assertThat(rig.engine.sites("default"))
        .noneMatch(site -> site.phase() instanceof SiteStatus.Blocklisted);
    assertThat(rig.refusals).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"rbl=x", "throttle=x", "\"client host " + A + " blocked using x\""})
  void an_unknown_recipient_with_words_of_a_block_bounces(String local) throws Exception {
    try (SmtpSink sink = refusing("550 5.1.1 <{}>: Recipient address rejected: User unknown");
        Rig rig = Rig.to(sink.port()).pool(A, B).start()) {
      assertThat(send(rig, local + "@to.example"))
          .isInstanceOfSatisfying(
              Outcome.Bounced.class,
              bounced -> assertThat(bounced.category()).isEqualTo(ReplyCategory.RECIPIENT_UNKNOWN));
      assertOtherMailFlows(rig);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "ada|" + UNVERIFIED + "host m.example[192.0.2.1] refused to talk to me: 554 " + BLOCK,
        "\"host m.example[192.0.2.1] said\"|"
            + UNVERIFIED
            + "host m.example[192.0.2.1] said: 450 "
            + BLOCK,
        "ada|451 response to \"RCPT TO:<{}>\" from m.example [192.0.2.1] was: 450 " + BLOCK,
        "\"c\\lient h\\ost b\\locked\"|550 Unknown local part client host blocked in <{}>",
        "ada|550 5.7.1 Sorry " + A + ", this is not an open relay",
        "ada|550 5.7.1 IP " + A + " is not listed in our relay table",
        "ada|550 5.7.1 Client " + A + " not found in the list of allowed networks",
        "ada|550 5.7.1 Relaying denied, IP " + A + " has been blocked from this domain"
      })
  void words_of_a_stranger_in_the_reply_of_a_shared_host_pause_no_source(String local, String reply)
      throws Exception {
    try (SmtpSink sink = refusing(reply);
        Rig rig = Rig.to(sink.port()).pool(A).start()) {
      assertThat(send(rig, local + "@to.example")).isNotInstanceOf(Outcome.Delivered.class);
      assertOtherMailFlows(rig);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "550 5.7.1 IP address blacklisted by recipient",
        "554 5.7.1 Service unavailable; Recipient address [{}] blocked using list.example.net"
      })
  void lists_of_recipients_pause_no_source(String reply) throws Exception {
    try (SmtpSink sink = refusing(reply);
        Rig rig = Rig.to(sink.port()).pool(A).start()) {
      for (String local : List.of("x1", "x2", "x3")) {
        assertThat(send(rig, local + "@to.example")).isInstanceOf(Outcome.Bounced.class);
      }
      assertThat(send(rig, "good@to.example")).isInstanceOf(Outcome.Delivered.class);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "550 5.7.23 <{}>: Message rejected due to: " + A + " is permanently deferred",
        "517 SPF fail ann@stranger.example: " + A + " is permanently deferred",
        "550 Unusual rate from " + A + ". Please see http://www.openspf.net/Why"
      })
  void the_explanation_of_an_spf_record_does_not_choose_the_category(String reply)
      throws Exception {
    try (SmtpSink sink = refusing(reply);
        Rig rig = Rig.to(sink.port()).pool(A).start()) {
      assertThat(send(rig, "ada@to.example"))
          .isInstanceOfSatisfying(
              Outcome.Bounced.class,
              bounced -> assertThat(bounced.category()).isEqualTo(ReplyCategory.AUTHENTICATION));
      assertThat(send(rig, "good@to.example")).isInstanceOf(Outcome.Delivered.class);
    }
  }

  @Test
  void a_quoted_limit_does_not_become_the_limit_of_the_site() throws Exception {
    try (SmtpSink sink = refusing(UNVERIFIED + "host m.example said: 452 Too many recipients");
        Rig rig = Rig.to(sink.port()).start()) {
      var _ = rig.deliver(rig.message("good@to.example", "ada@to.example"));
      List<Outcome> outcomes = rig.deliver(rig.message("good@to.example", "good@to.example"));
      assertThat(outcomes).hasSize(2).allMatch(Outcome.Delivered.class::isInstance);
      assertThat(received).extracting(message -> message.recipients().size()).containsExactly(1, 2);
    }
  }

  @ParameterizedTest
  @CsvSource({"DOT,452", "DATA,452", "DATA,421"})
  void a_late_limit_in_foreign_words_applies_only_to_its_message(SessionStage stage, int code)
      throws Exception {
    AtomicInteger strangers = new AtomicInteger();
    SinkScript script =
        point -> {
          if (point.stage() == SessionStage.MAIL) {
            strangers.set(0);
          } else if (point.stage() == SessionStage.RCPT && !point.argument().startsWith("good@")) {
            strangers.incrementAndGet();
          }
          return point.stage() == stage && strangers.get() > 1
              ? SinkAction.reply(code + " Host m.example said: Too many recipients")
              : SinkAction.PROCEED;
        };
    try (SmtpSink sink = SmtpSink.start(SmtpSink.Options.of(received::add).withScript(script));
        Rig rig = Rig.to(sink.port()).connections(1).start()) {
      assertThat(rig.deliver(rig.message("ada@to.example", "bob@to.example")))
          .allMatch(Outcome.Delivered.class::isInstance);
      var _ = rig.deliver(rig.message("good@to.example", "good@to.example"));
      assertThat(received)
          .extracting(message -> message.recipients().size())
          .containsExactly(1, 1, 2);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ada|421 4.1.1 <{}>: unverified address: Too many messages in this connection",
        "messages.per.session|450 4.7.1 Rate limit exceeded for messages.per.session here",
        "ada|421 4.3.0 <{}>: Temporary lookup failure",
        "ada|550 5.1.1 User unknown"
      })
  void one_recipient_does_not_limit_the_messages_of_a_connection(String local, String reply)
      throws Exception {
    String text = reply.replace("{}", local + "@to.example");
    SinkScript script =
        SinkScript.atRecipient(local + "@to.example", SinkAction.replyThenClose(text));
    try (SmtpSink sink = SmtpSink.start(SmtpSink.Options.of(received::add).withScript(script));
        Rig rig = Rig.to(sink.port()).connections(1).start()) {
      var _ = send(rig, "good@to.example");
      var _ = send(rig, local + "@to.example");
      long before = sink.connections();
      for (int i = 0; i < 10; i++) {
        rig.engine.offer(rig.message("good@to.example"));
      }
      assertThat(rig.await(10)).allMatch(Outcome.Delivered.class::isInstance);
      assertThat(sink.connections() - before).isLessThan(5);
    }
  }

  @Test
  void one_mailbox_pauses_no_source_however_often_it_is_refused() throws Exception {
    try (SmtpSink sink = refusing(LISTED);
        Rig rig = Rig.to(sink.port()).pool(A, B).start()) {
      for (String local : List.of("ada", "ada", "ADA", "ada+1", "ada+2")) {
        assertThat(send(rig, local + "@to.example")).isInstanceOf(Outcome.Deferred.class);
      }
      assertOtherMailFlows(rig);
    }
  }

  @Test
  void a_rule_of_the_operator_pauses_no_source_for_one_recipient() throws Exception {
    try (SmtpSink sink = refusing("550 Not today");
        Rig rig = Rig.to(sink.port()).pool(A, B).start()) {
      String document = "zones: { default: {} }\nreplies: [{ match: today, action: pause_source }]";
      rig.classifier.use(
          ClusterDocumentYaml.parse(document, "test").replies(), ShippedRules.NEWEST);
      assertThat(send(rig, "ada@to.example")).isInstanceOf(Outcome.Deferred.class);
      assertOtherMailFlows(rig);
    }
  }

  @Test
  void three_mailboxes_in_a_row_concern_their_domain_and_three_domains_the_site() throws Exception {
    try (SmtpSink sink = refusing(LISTED);
        Rig rig = Rig.to(sink.port()).pool(A).start()) {
      for (String local : List.of("a", "b", "good", "c", "d")) {
        var _ = send(rig, local + "@to.example");
      }
      assertThat(rig.refusals).isEmpty();
      assertThat(send(rig, "e@to.example")).isInstanceOf(Outcome.Deferred.class);
      assertThat(rig.refusals.remove().domain().orElseThrow().name()).isEqualTo("to.example");
      assertThat(send(rig, "good@other.example")).isInstanceOf(Outcome.Delivered.class);
      for (String domain : List.of("a.example", "b.example", "c.example")) {
        assertThat(rig.refusals).isEmpty();
        assertThat(send(rig, "ada@" + domain)).isInstanceOf(Outcome.Deferred.class);
      }
      assertThat(rig.refusals.remove().domain()).isEmpty();
      assertThat(send(rig, "good@to.example").reply()).contains("All sources are blocklisted");
    }
  }

  @ParameterizedTest
  @EnumSource(
      value = SessionStage.class,
      names = {"RCPT", "DATA", "DOT"})
  void one_refusal_that_names_the_source_pauses_nothing(SessionStage stage) throws Exception {
    AtomicBoolean refuses = new AtomicBoolean(true);
    SinkScript script =
        point ->
            point.stage() == stage && refuses.getAndSet(false)
                ? SinkAction.reply("550 5.7.1 " + BLOCK)
                : SinkAction.PROCEED;
    try (SmtpSink sink = SmtpSink.start(SmtpSink.Options.of(received::add).withScript(script));
        Rig rig = Rig.to(sink.port()).pool(A).start()) {
      assertThat(
              rig.deliver(rig.message("a@to.example", "b@to.example", "c@to.example")).getFirst())
          .isInstanceOf(Outcome.Deferred.class);
      assertOtherMailFlows(rig);
    }
  }

  @Test
  void a_limit_after_rcpt_applies_to_its_domain_until_other_domains_confirm_it() throws Exception {
    try (SmtpSink sink = refusing("452 4.5.3 Too many recipients");
        Rig rig = Rig.to(sink.port()).start()) {
      for (String domain : List.of("@a.example", "@b.example", "@c.example")) {
        assertThat(transactionsForTwo(rig, "good@to.example")).isOne();
        var _ = rig.deliver(rig.message("good" + domain, "ada" + domain));
        assertThat(transactionsForTwo(rig, "good" + domain)).isEqualTo(2);
      }
      assertThat(transactionsForTwo(rig, "good@to.example")).isEqualTo(2);
    }
  }

  private int transactionsForTwo(Rig rig, String recipient) throws InterruptedException {
    received.clear();
    var _ = rig.deliver(rig.message(recipient, recipient));
    return received.size();
  }

  @Test
  void a_host_that_is_listed_next_to_those_of_a_large_receiver_speaks_only_for_itself()
      throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink sink = refusing("554 5.7.1 Client host blocked using zen.spamhaus.org");
        Rig rig = Rig.byMx(sink.port(), dns.port()).start()) {
      dns.mx("to.example", 10, "mx.stranger.example")
          .mx("to.example", 20, "a.large.example")
          .address("mx.stranger.example", "127.0.0.1");
      for (String local : List.of("a", "b", "c")) {
        assertThat(send(rig, local + "@to.example")).isInstanceOf(Outcome.Deferred.class);
      }
      assertThat(rig.refusals)
          .extracting(Refusal::site)
          .containsExactly("mx.stranger.example:" + sink.port());
    }
  }

  @Test
  void hosts_with_the_same_hash_code_are_different_sites() throws Exception {
    assertThat("an".hashCode()).isEqualTo("c0".hashCode());
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink sink = refusing("554 5.7.1 Client host blocked using zen.spamhaus.org");
        Rig rig = Rig.byMx(sink.port(), dns.port()).start()) {
      for (String name : List.of("an", "c0")) {
        String domain = name + ".example";
        dns.mx(domain, 10, "mx." + domain)
            .mx(domain, 20, "a".repeat(60) + ".large.example")
            .mx(domain, 20, "b".repeat(60) + ".large.example")
            .address("mx." + domain, "127.0.0.1");
      }
      for (String domain : List.of("x.example", "y.example", "an.example")) {
        if (!domain.equals("an.example")) {
          dns.mx(domain, 10, "mx.an.example")
              .mx(domain, 20, "a".repeat(60) + ".large.example")
              .mx(domain, 20, "b".repeat(60) + ".large.example");
        }
        assertThat(send(rig, "ada@" + domain)).isInstanceOf(Outcome.Deferred.class);
      }
      assertThat(send(rig, "good@an.example").reply()).contains("All sources are blocklisted");
      assertThat(send(rig, "good@c0.example")).isInstanceOf(Outcome.Delivered.class);
    }
  }
}
