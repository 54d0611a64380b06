package io.mailraft.policy.hook;

import io.mailraft.config.hook.HookLimits;
import java.util.Optional;

/**
 * Hook that is a part of Mailraft.
 *
 * @param name name in logs and metrics
 * @param phase place among the other hooks
 * @param hook implements interfaces of {@link io.mailraft.plugin}; closed after its last call if it
 *     is {@link AutoCloseable}
 * @param limits limits of a hook that does I/O, which then has threads of its own; empty if the
 *     hook runs on the thread of the client's session
 */
public record BuiltInHook(String name, Phase phase, Object hook, Optional<HookLimits> limits) {

  /** Place of a hook among the others. */
  public enum Phase {
    /** Before plugins, which then see the new addresses. */
    ADDRESSES,
    /** After plugins, scripts and HTTP calls. */
    CHECKS,
    /** After all others. */
    FINAL
  }
}
