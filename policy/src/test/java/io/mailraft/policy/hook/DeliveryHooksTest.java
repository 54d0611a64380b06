package io.mailraft.policy.hook;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.hook.HookLimits;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.MessageMetadata;
import io.mailraft.delivery.Outcome;
import io.mailraft.mail.spool.Spool;
import io.mailraft.plugin.AttemptHook;
import io.mailraft.plugin.Decision;
import io.mailraft.runtime.task.Computation;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Claims on their way through the hooks to the delivery engine. */
final class DeliveryHooksTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static final Claim CLAIM =
      new Claim(
          "0199c5d0a1b0010000",
          1,
          1,
          "default",
          "example.net",
          "b@example.net",
          new MessageMetadata("a@example.com", 1, false, false, false, "", "", "", "", "", "", 0),
          0,
          Optional.empty(),
          Claim.OtherSources.NONE);

  private static final class UnrecordedWork implements HookWork {
    @Override
    public <T, E extends Exception> T attemptHooks(Claim claim, Computation<T, E> call) throws E {
      return call.compute();
    }

    @Override
    public void outcomeHooks(Claim claim, Runnable call) {
      call.run();
    }
  }

  @Test
  void a_hook_cannot_take_a_claim_out_of_the_own_zone(@TempDir Path directory) throws Exception {
    Claim own =
        new Claim(
            CLAIM.messageId(),
            1,
            1,
            "staging",
            CLAIM.domain(),
            CLAIM.recipient(),
            CLAIM.message(),
            0,
            Optional.empty(),
            CLAIM.others(),
            0,
            true,
            CLAIM.dsn(),
            CLAIM.incidents(),
            CLAIM.flow(),
            1,
            Duration.ZERO,
            "");
    CompletableFuture<Object> result = new CompletableFuture<>();
    new DeliveryHooks(
            TestChain.of(
                new Spool(directory, 0, 1 << 20),
                new HookLimits(TIMEOUT, 1, HookLimits.OnError.DEFER),
                (AttemptHook) _ -> new Decision.ChangeZone("default")),
            CompletableFuture.completedFuture(null),
            _ -> List.of(),
            _ -> true,
            result::complete,
            (_, _, _) -> {},
            new UnrecordedWork())
        .offer(List.of(own), result::complete);

    assertThat(result).succeedsWithin(TIMEOUT).isEqualTo(List.of(own));
  }

  @Test
  void a_claim_that_arrives_while_the_hooks_start_gets_their_decision(@TempDir Path directory)
      throws Exception {
    Supplier<HookChain> started =
        TestChain.of(
            new Spool(directory, 0, 1 << 20),
            new HookLimits(TIMEOUT, 1, HookLimits.OnError.DEFER),
            (AttemptHook) _ -> new Decision.Defer(Duration.ofHours(1)));
    CompletableFuture<Void> firstApplied = new CompletableFuture<>();
    CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    List<Claim> attempted = new CopyOnWriteArrayList<>();
    DeliveryHooks hooks =
        new DeliveryHooks(
            () -> firstApplied.isDone() ? started.get() : HookChain.NONE,
            firstApplied,
            _ -> List.of(),
            _ -> true,
            outcome::complete,
            (_, _, _) -> {},
            new UnrecordedWork());

    hooks.offer(List.of(CLAIM), attempted::addAll);
    assertThat(attempted).isEmpty();
    firstApplied.complete(null);

    assertThat(outcome.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS).reply())
        .isEqualTo("451 4.7.1 Deferred by hook hook0");
    assertThat(attempted).isEmpty();
  }
}
