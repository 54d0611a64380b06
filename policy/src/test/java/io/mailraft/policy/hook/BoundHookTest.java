package io.mailraft.policy.hook;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.hook.HookLimits.OnError;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.runtime.task.RunawayException;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Hooks without threads of their own, like scripts. */
class BoundHookTest {
  @Test
  @InTier(Tier.STRESS)
  void i13_a_computation_that_never_ends_is_not_skipped_like_an_error() {
    BoundHook hook =
        new BoundHook(
            "endless",
            this,
            Optional.empty(),
            OnError.CONTINUE,
            () -> {},
            new SimpleMeterRegistry());
    AtomicBoolean ended = new AtomicBoolean();
    Callable<String> endless =
        () -> {
          while (!ended.get()) {
            Thread.onSpinWait();
          }
          return "";
        };
    FutureTask<Optional<String>> call =
        new FutureTask<>(() -> hook.call(HookRunner.DELIVERY, endless));
    Thread.ofVirtual().start(call);
    try {
      assertThatThrownBy(call::get).hasCauseInstanceOf(RunawayException.class);
    } finally {
      ended.set(true);
    }
  }
}
