package io.mailraft.policy.poison;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.log.Incident;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.DsnParameters;
import io.mailraft.delivery.MessageMetadata;
import io.mailraft.demo.cluster.Await;
import io.mailraft.queue.model.MessageId;
import io.mailraft.runtime.flow.Flow;
import io.mailraft.runtime.task.Computation;
import io.mailraft.runtime.task.ComputePool;
import io.mailraft.runtime.task.IncidentException;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeliveryWorkTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final List<Incident> incidents = new CopyOnWriteArrayList<>();
  private DeliveryWork work;

  @BeforeEach
  void open(@TempDir Path directory) throws IOException {
    work =
        new DeliveryWork(
            "n1", directory, (_, incident) -> incidents.add(incident), new SimpleMeterRegistry());
  }

  @AfterEach
  void close() {
    work.close();
  }

  private static Claim claim(int message, int seq, int incidents) {
    return new Claim(
        new MessageId(message, 0).toString(),
        seq,
        1,
        "default",
        "example.com",
        "r" + seq + "@example.com",
        new MessageMetadata("", 0, false, false, false, "", "", "", "ESMTP", "", "", 0),
        0,
        Optional.empty(),
        Claim.OtherSources.NONE,
        0,
        false,
        DsnParameters.NONE,
        new Claim.Incidents(0, incidents, false),
        Flow.DEFAULT,
        1,
        Duration.ZERO,
        "");
  }

  /** Conversion on a virtual thread, like that of a transaction. */
  private record Conversion(Thread thread, FutureTask<Boolean> result) {}

  private Conversion convert(Claim claim, Computation<Boolean, IOException> code) {
    FutureTask<Boolean> result = new FutureTask<>(() -> work.run(claim, "conversion", code));
    return new Conversion(Thread.ofVirtual().start(result), result);
  }

  private static boolean recurse(int depth) {
    return depth < 0 || !recurse(depth + 1);
  }

  @Test
  void i13_a_stack_overflow_is_one_incident_for_all_recipients_of_a_message() throws Exception {
    List<Conversion> all =
        IntStream.rangeClosed(1, 30)
            .mapToObj(seq -> convert(claim(1, seq, 0), () -> recurse(0)))
            .toList();

    for (Conversion conversion : all) {
      assertThatThrownBy(conversion.result()::get).cause().isInstanceOf(IncidentException.class);
    }
    assertThat(incidents)
        .extracting(Incident::getText)
        .containsExactly("node n1 ran out of stack while it converted or signed the message");
    assertThat(convert(claim(1, 1, 1), () -> true).result().get()).isTrue();
  }

  @Test
  void i13_deliveries_do_not_wait_for_the_computations_of_clients() throws Exception {
    CompletableFuture<Boolean> end = new CompletableFuture<>();
    int clients = 8 * Runtime.getRuntime().availableProcessors();
    try {
      List<Thread> sessions =
          IntStream.range(0, clients)
              .mapToObj(_ ->
                  Thread.ofVirtual().start(() -> ComputePool.SHARED.run("template", end::join)))
              .toList();
      Await.until(
          TIMEOUT,
          "all clients wait",
          () -> sessions.stream().allMatch(one -> one.getState() == Thread.State.TIMED_WAITING));

      Conversion conversion = convert(claim(1, 1, 0), () -> true);

      assertThat(conversion.result().get(30, TimeUnit.SECONDS)).isTrue();
    } finally {
      end.complete(true);
    }
  }

  @Test
  void i13_no_other_work_runs_beside_that_for_a_suspect() throws Exception {
    CompletableFuture<Boolean> begun = new CompletableFuture<>();
    CompletableFuture<Boolean> end = new CompletableFuture<>();
    Conversion suspect = convert(claim(1, 1, 2), () -> begun.complete(true) && end.join());
    begun.join();

    List<Conversion> others =
        List.of(convert(claim(2, 1, 2), end::isDone), convert(claim(3, 1, 0), end::isDone));
    Await.until(
        TIMEOUT,
        "the others wait or have ended",
        () ->
            others.stream()
                .allMatch(other ->
                    other.thread().getState() == Thread.State.WAITING || other.result().isDone()));
    end.complete(true);

    assertThat(suspect.result().get()).isTrue();
    for (Conversion other : others) {
      assertThat(other.result().get()).as("ran after the suspect").isTrue();
    }
  }
}
