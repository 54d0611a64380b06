package io.mailraft.ingress.smtp;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.Recipient;
import io.mailraft.config.hook.HookLimits;
import io.mailraft.config.hook.HookLimits.OnError;
import io.mailraft.mail.spool.Spool;
import io.mailraft.plugin.ConnectHook;
import io.mailraft.plugin.Content;
import io.mailraft.plugin.ContentHook;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.HeaderHook;
import io.mailraft.plugin.HeaderSection;
import io.mailraft.plugin.Message;
import io.mailraft.plugin.RecipientHook;
import io.mailraft.plugin.RoutingHook;
import io.mailraft.plugin.SenderHook;
import io.mailraft.policy.hook.HookChain;
import io.mailraft.policy.hook.TestChain;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Calls of hooks for messages by SMTP. */
class HooksTest {
  private static final String CONTENT =
      "From: ann@example.com\r\nSubject: one\r\nX-Old: 1\r\n\r\nbody\r\n.\r\n";
  private static final HookLimits DEFER = new HookLimits(Duration.ofSeconds(20), 4, OnError.DEFER);
  private static final HookLimits SHORT =
      new HookLimits(Duration.ofSeconds(1), 1, OnError.CONTINUE);

  @TempDir private Path directory;
  private Spool spool;
  private @Nullable Listener listener;

  @BeforeEach
  void open() throws IOException {
    spool = new Spool(directory, 0, 8 << 20);
  }

  @AfterEach
  void close() throws IOException {
    if (listener != null) {
      listener.close();
    }
  }

  private Listener listen(HookLimits limits, Object... hooks) throws IOException {
    Supplier<HookChain> chain = TestChain.of(spool, limits, hooks);
    Listener opened = new Listener(settings -> settings.hooks = chain);
    listener = opened;
    return opened;
  }

  private static MemoryUploads.Stored sent(Listener to) throws IOException {
    assertThat(to.addressed().data(CONTENT)).startsWith("250 ");
    return to.uploads.stored.getLast();
  }

  @Test
  void a_header_hook_changes_envelope_and_header_section() throws Exception {
    List<String> seen = new ArrayList<>();
    HeaderHook hook =
        message -> {
          HeaderSection headers = message.headers();
          seen.addAll(headers.fields().stream().map(HeaderSection.Field::name).toList());
          headers.set("Subject", "zwei Grüße");
          headers.add("X-New", "2");
          headers.remove("x-old");
          message.setSender("bounces@example.org");
          message.replaceRecipient("rcpt@example.net", "ops@example.org");
          message.addRecipient("archive@example.com");
          return Decision.CONTINUE;
        };
    MemoryUploads.Stored stored = sent(listen(DEFER, hook));
    assertThat(seen).startsWith("From", "Subject", "X-Old").contains("Message-ID", "Date");
    assertThat(stored.text())
        .startsWith("X-New: 2\r\nFrom: ann@example.com\r\nSubject: =?UTF-8?")
        .doesNotContain("X-Old")
        .endsWith("\r\n\r\nbody\r\n");
    assertThat(stored.envelope().getSubject()).isEqualTo("zwei Grüße");
    assertThat(stored.envelope().getSender()).isEqualTo("bounces@example.org");
    assertThat(stored.recipients())
        .extracting(Recipient::getAddress)
        .containsExactly("ops@example.org", "archive@example.com");
    assertThat(stored.recipients().getLast().getNotify()).isEqualTo("NEVER");
  }

  @Test
  void a_content_hook_replaces_the_body() throws Exception {
    ContentHook footer =
        (_, content) -> {
          try (OutputStream body = content.replaceBody()) {
            content.openBody().transferTo(body);
            body.write("-- \nfooter".getBytes(StandardCharsets.US_ASCII));
          }
          return Decision.CONTINUE;
        };
    MemoryUploads.Stored stored = sent(listen(DEFER, footer, footer));
    assertThat(stored.text()).endsWith("\r\n\r\nbody\r\n-- \r\nfooter\r\n-- \r\nfooter\r\n");
    assertThat(stored.envelope().getBodyHash()).isNotEmpty();
  }

  @Test
  void a_large_message_reaches_a_content_hook_completely() throws Exception {
    AtomicReference<Long> bytes = new AtomicReference<>(0L);
    ContentHook counter =
        (_, content) -> {
          bytes.set(content.openMessage().transferTo(OutputStream.nullOutputStream()));
          return Decision.CONTINUE;
        };
    String text = "From: ann@example.com\r\n\r\n" + "0123456789abc\r\n".repeat(100_000);
    Listener to = listen(DEFER, counter);
    assertThat(to.addressed().data(text + ".\r\n")).startsWith("250 ");
    MemoryUploads.Stored stored = to.uploads.stored.getLast();
    assertThat(stored.text()).endsWith(text.substring(text.length() - 1_499_000));
    assertThat(bytes.get()).isEqualTo(stored.content().size());
  }

  @Test
  void an_interrupted_hook_leaves_a_large_body_readable() throws Exception {
    ContentHook reader =
        (_, content) -> {
          while (true) {
            // Reads until its deadline, and after it.
            content.openBody().transferTo(OutputStream.nullOutputStream());
            if (Thread.currentThread().isInterrupted()) {
              content.openBody().transferTo(OutputStream.nullOutputStream());
              return Decision.refuse(550, "5.0.0", "too late");
            }
          }
        };
    String text = "From: ann@example.com\r\n\r\n" + "0123456789abc\r\n".repeat(100_000);
    Listener to = listen(SHORT, reader);
    assertThat(to.addressed().data(text + ".\r\n")).startsWith("250 ");
    assertThat(to.uploads.stored.getLast().text()).endsWith("0123456789abc\r\n");
  }

  @Test
  void decisions_apply_to_the_message_or_to_one_recipient() throws Exception {
    SenderHook all = (_, _) -> Decision.zone("bulk");
    RecipientHook one =
        (_, _, recipient) ->
            recipient.startsWith("held") ? Decision.hold("look first") : Decision.CONTINUE;
    RoutingHook route =
        (_, recipient, zone) ->
            recipient.startsWith("other") && zone.equals("bulk")
                ? Decision.zone("special")
                : Decision.CONTINUE;
    Listener to = listen(DEFER, all, one, route);
    RawClient client = to.addressed();
    client.ask("RCPT TO:<held@example.net>", "250 ");
    client.ask("RCPT TO:<other@example.net>", "250 ");
    assertThat(client.data(CONTENT)).startsWith("250 ");
    List<Recipient> recipients = to.uploads.stored.getLast().recipients();
    assertThat(recipients)
        .extracting(Recipient::getZone)
        .containsExactly("bulk", "bulk", "special");
    assertThat(recipients)
        .extracting(Recipient::getHeld)
        .containsExactly("", "hook hook1: look first", "");
  }

  @Test
  void refusals_get_the_reply_of_the_hook() throws Exception {
    ConnectHook connect = _ -> Decision.refuse(554, "5.7.1", "not you");
    assertThat(listen(DEFER, connect).connect().line()).isEqualTo("554 5.7.1 not you");
    close();
    RecipientHook recipient =
        (_, _, address) ->
            address.startsWith("bad")
                ? Decision.refuse(550, "5.1.1", "no such user")
                : Decision.CONTINUE;
    HeaderHook headers = _ -> Decision.refuse(550, "5.7.1", "no");
    RawClient client = listen(DEFER, recipient, headers).addressed();
    client.ask("RCPT TO:<bad@example.net>", "550 5.1.1 no such user");
    assertThat(client.data(CONTENT)).isEqualTo("550 5.7.1 no");
    client.expectInStep();
  }

  @Test
  void an_error_or_null_defers_the_message() throws Exception {
    HeaderHook throwing =
        _ -> {
          throw new StackOverflowError();
        };
    HeaderHook empty = _ -> nothing();
    for (HeaderHook broken : List.of(throwing, empty)) {
      Listener to = listen(DEFER, broken);
      assertThat(to.addressed().data(CONTENT)).startsWith("451 4.3.0 ");
      assertThat(to.uploads.stored).isEmpty();
      to.close();
    }
  }

  @SuppressWarnings("NullAway") // Plugins are compiled without this check.
  private static Decision nothing() {
    return null;
  }

  @Test
  void mail_passes_a_hanging_hook_whose_late_changes_have_no_effect() throws Exception {
    CountDownLatch late = new CountDownLatch(1);
    CountDownLatch changed = new CountDownLatch(1);
    AtomicReference<String> problem = new AtomicReference<>("");
    ContentHook hanging =
        (message, content) -> {
          awaitUninterruptibly(late);
          change(message, content, problem);
          changed.countDown();
          return Decision.refuse(550, "5.0.0", "too late");
        };
    Listener to = listen(SHORT, hanging);
    MemoryUploads.Stored stored = sent(to);
    late.countDown();
    assertThat(changed.await(20, TimeUnit.SECONDS)).isTrue();
    assertThat(stored.text()).endsWith("\r\n\r\nbody\r\n").doesNotContain("X-Late");
    assertThat(stored.envelope().getSender()).isEqualTo("sender@example.com");
    assertThat(problem.get()).isEmpty();
  }

  private static void change(Message message, Content content, AtomicReference<String> problem) {
    message.setSender("late@example.com");
    message.headers().add("X-Late", "1");
    try (OutputStream body = content.replaceBody()) {
      body.write('x');
    } catch (IOException e) {
      problem.set(e.toString());
    }
  }

  private static void awaitUninterruptibly(CountDownLatch latch) {
    while (latch.getCount() > 0) {
      try {
        latch.await();
      } catch (InterruptedException e) {
        // This hook ignores its deadline.
      }
    }
  }
}
