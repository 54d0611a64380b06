package io.mailraft.node.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.SendApiCase;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests that read many rows let other requests run. */
@InTier(Tier.CLUSTER)
class LongReadsTest extends SendApiCase {
  private static final int MESSAGE_COUNT = 10;
  private static final int RECIPIENTS = 1000;
  private static final int REQUESTS = 60;

  private static String lastId;

  @BeforeAll
  static void store() throws Exception {
    String bcc =
        IntStream.range(1, RECIPIENTS)
            .mapToObj(number -> "\"u" + number + "@example.net\"")
            .collect(Collectors.joining(","));
    Instant later = Instant.now().plus(Duration.ofDays(1));
    for (int i = 0; i < MESSAGE_COUNT; i++) {
      String more = ", \"sendAt\": \"" + later + "\", \"bcc\": [" + bcc + "]";
      lastId = id(post(MESSAGES, message("many", more)));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"/queued/deferred/default?start=99999", "/v1/messages?state=cancelled"})
  void i13_a_short_request_does_not_wait_for_all_long_ones(String path) throws Exception {
    HttpRequest request = node.http().request(path).build();
    List<CompletableFuture<HttpResponse<String>>> reads =
        Stream.generate(
                () -> node.http().client().sendAsync(request, HttpResponse.BodyHandlers.ofString()))
            .limit(REQUESTS)
            .toList();
    CompletableFuture.anyOf(reads.toArray(CompletableFuture[]::new)).join();

    assertThat(get("/zones").statusCode()).isEqualTo(200);

    assertThat(reads.stream().filter(CompletableFuture::isDone).count()).isLessThan(REQUESTS / 2);
    assertThat(reads).allSatisfy(read -> assertThat(read.get().statusCode()).isEqualTo(200));
  }

  @Test
  void a_scan_that_waits_returns_each_row_once() throws Exception {
    String body = get("/resend/emails/" + lastId).body();
    List<String> expected = new ArrayList<>(List.of("\"ada@example.net\""));
    IntStream.range(1, RECIPIENTS)
        .forEach(number -> expected.add("\"u" + number + "@example.net\""));
    assertThat(body).contains("\"to\":[" + String.join(",", expected) + "]");
  }
}
