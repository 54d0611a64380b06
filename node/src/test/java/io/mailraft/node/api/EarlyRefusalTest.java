package io.mailraft.node.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.SendApiCase;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

/** Requests that are refused while their bodies still arrive. */
@InTier(Tier.CLUSTER)
class EarlyRefusalTest extends SendApiCase {
  /** The end of the reading meets the arrival of a piece in about one of 1,000 requests. */
  private static final int REQUESTS = 4_000;

  @Test
  void the_rest_of_the_body_does_not_turn_the_refusal_into_an_internal_error() throws Exception {
    String body = "{\"list\": {\"a\": {\"a\": 1}}, \"text\": \"" + "x".repeat(40_000) + "\"}";
    Callable<Integer> request = () -> post("/send", body).statusCode();
    try (ExecutorService clients = Executors.newFixedThreadPool(4)) {
      for (Future<Integer> status : clients.invokeAll(Collections.nCopies(REQUESTS, request))) {
        assertThat(status.get()).isEqualTo(400);
      }
    }
  }
}
