package io.mailraft.ingress.smtp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.hook.HookLimits;
import io.mailraft.config.hook.HookLimits.OnError;
import io.mailraft.mail.spool.Spool;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.HeaderHook;
import io.mailraft.policy.hook.HookChain;
import io.mailraft.policy.hook.TestChain;
import io.mailraft.runtime.memory.HeapBudget;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Limits of the fields in a header section, as SMTP clients see them. */
class HeaderLimitsTest {
  private static final String END = "\r\nbody\r\n.\r\n";

  @TempDir private Path directory;

  private static Listener listen() throws IOException {
    return new Listener(settings -> settings.maxHeaderBytes = 1 << 20);
  }

  private Listener listen(HeapBudget heap, HeaderHook hook) throws IOException {
    HookLimits limits = new HookLimits(Duration.ofSeconds(20), 4, OnError.DEFER);
    Supplier<HookChain> chain = TestChain.of(new Spool(directory, 0, 8 << 20), limits, hook);
    return new Listener(settings -> {
      settings.maxHeaderBytes = 1 << 20;
      settings.heap = heap;
      settings.hooks = chain;
    });
  }

  @ParameterizedTest
  @ValueSource(strings = {"a:", "Bcc:", "X-Mailraft-Tag:"})
  void i13_a_section_with_too_many_fields_is_refused(String field) throws IOException {
    try (Listener listener = listen()) {
      RawClient client = listener.addressed();
      assertThat(client.data((field + "\r\n").repeat(2_001) + END))
          .isEqualTo("552 5.3.4 the header section has more than 2000 fields");
      client.address();
      assertThat(client.data((field + "\r\n").repeat(2_000) + END)).startsWith("250 ");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"From", "content-type ", "Content-Transfer-Encoding"})
  void i13_a_field_that_is_too_long_to_be_parsed_is_refused(String name) throws IOException {
    String field = name + ": a@example.com\r\n" + " (comment)\r\n".repeat(1_400);
    try (Listener listener = listen()) {
      assertThat(listener.addressed().data(field + END)).startsWith("552 5.3.4 From, ");
      assertThat(listener.addressed().data(field + ".\r\n")).startsWith("552 5.3.4 From, ");
      assertThat(listener.uploads.stored).isEmpty();
    }
  }

  @Test
  void other_long_fields_pass_unchanged() throws IOException {
    String section =
        ("ARC-Seal: i=1;\r\n" + (" " + "A".repeat(70) + "\r\n").repeat(10)).repeat(150)
            + "To: a@example.net\r\n"
            + " , someone@example.net\r\n".repeat(5_000)
            + "References:\r\n"
            + " <1234567890@example.net>\r\n".repeat(2_000)
            + "Subject:\r\n"
            + " word\r\n".repeat(5_000);
    try (Listener listener = listen(new HeapBudget(32 << 20), _ -> Decision.CONTINUE)) {
      assertThat(listener.addressed().data(section + END)).startsWith("250 ");
      assertThat(listener.uploads.stored.getLast().text()).startsWith(section);
    }
  }

  @Test
  void i13_the_fields_for_hooks_are_charged_to_the_heap() throws IOException {
    HeapBudget heap = new HeapBudget(256 << 10);
    try (Listener listener = listen(heap, _ -> Decision.CONTINUE)) {
      assertThat(listener.addressed().data("a:\r\n".repeat(2_000) + END)).startsWith("552 5.3.4 ");
      RawClient open = listener.addressed();
      open.ask("DATA", "354 ");
      open.send("a:\r\n".repeat(300) + "\r\n");
      Listener.await(() -> heap.freeBytes() <= 176 << 10);
      assertThat(listener.addressed().data("a:\r\n".repeat(300) + END)).startsWith("451 4.3.2 ");
      assertThat(listener.addressed().data("a:\r\n".repeat(20) + END)).startsWith("250 ");
    }
  }

  @Test
  void i13_the_limits_apply_to_the_fields_of_hooks() throws IOException {
    HeaderHook hook =
        message -> {
          message.headers().add("X-New", "1");
          return Decision.CONTINUE;
        };
    try (Listener listener = listen(new HeapBudget(32 << 20), hook)) {
      assertThat(listener.addressed().data("a:\r\n".repeat(2_000) + END)).startsWith("552 5.3.4 ");
    }
  }

  @Test
  void i13_a_long_message_id_is_cut_in_the_envelope_and_stays_in_the_message() throws IOException {
    String field = "Message-ID: <\r\n" + (" " + "x".repeat(900) + "\r\n").repeat(100);
    try (Listener listener = listen()) {
      assertThat(listener.addressed().data(field + END)).startsWith("250 ");
      MemoryUploads.Stored stored = listener.uploads.stored.getLast();
      assertThat(stored.envelope().getMessageId().getBytes(UTF_8)).hasSize(998);
      assertThat(stored.text()).startsWith(field);
    }
  }
}
