package io.mailraft.ingress.http.v1;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.mailraft.demo.cluster.Await;
import io.mailraft.mail.InputException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class BatchReaderTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int BATCHES = 6;
  private static final int NAMES = 300;
  private static final int NAME_CHARS = 40_000;

  private static BatchReader.Parts read(byte[] text) throws IOException {
    return BatchReader.read(new ByteArrayInputStream(text));
  }

  private static String part(byte[] text, BatchReader.Range range) {
    return new String(text, range.offset(), range.length(), StandardCharsets.UTF_8);
  }

  @Test
  void parts_are_found_after_multibyte_characters_and_a_byte_order_mark() throws IOException {
    for (String mark : new String[] {"", "\ufeff"}) {
      byte[] text =
          (mark
                  + " {\"template\": {\"subject\": \"\u00e9\u20ac\ud83d\ude00}\"},\n"
                  + "\"mess\\u0061ges\": [{\"\u20ac\": [{}], \"data\": {}}, {\"to\": \"\\\"\"}]}")
              .getBytes(StandardCharsets.UTF_8);
      BatchReader.Parts parts = read(text);
      assertThat(parts.template())
          .hasValueSatisfying(template ->
              assertThat(part(text, template))
                  .isEqualTo("{\"subject\": \"\u00e9\u20ac\ud83d\ude00}\"}"));
      assertThat(parts.messages())
          .extracting(item -> part(text, item.range()), BatchReader.Item::hasData)
          .containsExactly(
              tuple("{\"\u20ac\": [{}], \"data\": {}}", true), tuple("{\"to\": \"\\\"\"}", false));
    }
  }

  @Test
  void unknown_fields_are_reported_by_name() {
    assertThatThrownBy(() -> read("{\"m\u00e9ssages\": []}".getBytes(StandardCharsets.UTF_8)))
        .isInstanceOf(InputException.class)
        .hasMessageContaining("m\u00e9ssages: unknown field; a batch has");
  }

  @Test
  void i13_long_strings_are_skipped_and_long_numbers_are_not_read_to_their_end()
      throws IOException {
    String digits = "1".repeat(4 << 20);
    assertThat(
            read(("[{\"text\": \"" + digits + "\"}]").getBytes(StandardCharsets.UTF_8)).messages())
        .hasSize(1);

    ByteArrayInputStream number =
        new ByteArrayInputStream(("[{\"a\": " + digits + "}]").getBytes(StandardCharsets.UTF_8));
    assertThatThrownBy(() -> BatchReader.read(number)).isInstanceOf(InputException.class);
    assertThat(number.available()).isGreaterThan(3 << 20);
  }

  /** Returns a batch of one message with long field names that no other batch has. */
  private static byte[] longNames(int batch) {
    StringBuilder text = new StringBuilder("{\"messages\": [{\"data\": {\"\":0");
    for (int i = 0; i < NAMES; i++) {
      text.append(",\"").append(batch).append('-').append(i).append("x".repeat(NAME_CHARS));
      text.append("\":0");
    }
    return text.append("}}]}").toString().getBytes(StandardCharsets.US_ASCII);
  }

  private static long usedHeap() {
    ManagementFactory.getMemoryMXBean().gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  @Test
  void i9_field_names_are_not_retained_after_a_batch_is_read() throws Exception {
    long before = usedHeap();
    for (int batch = 0; batch < BATCHES; batch++) {
      assertThat(read(longNames(batch)).messages()).hasSize(1);
    }
    // All names together have five times as many characters. Other tests may release memory late.
    long limit = before + (long) BATCHES * NAMES * NAME_CHARS / 5;
    Await.until(TIMEOUT, "the names are released", () -> usedHeap() < limit);
  }
}
