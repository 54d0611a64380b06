package io.mailraft.policy.hook;

import io.mailraft.config.hook.HookLimits;
import io.mailraft.mail.spool.Spool;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Chain of hooks for tests. */
public final class TestChain {
  private TestChain() {}

  /** Returns a chain of hooks named hook0, hook1, and so on, which its users acquire. */
  public static Supplier<HookChain> of(Spool spool, HookLimits limits, Object... hooks) {
    List<BoundHook> bound = new ArrayList<>();
    for (Object hook : hooks) {
      String name = "hook" + bound.size();
      bound.add(
          new BoundHook(
              name,
              hook,
              Optional.of(new HookRunner(name, limits, TestChain.class.getClassLoader())),
              limits.onError(),
              () -> {},
              new SimpleMeterRegistry()));
    }
    HookChain chain = new HookChain(bound, Optional.of(spool));
    return () -> {
      if (!chain.retain()) {
        throw new IllegalStateException("a user has closed the chain more than once");
      }
      return chain;
    };
  }
}
