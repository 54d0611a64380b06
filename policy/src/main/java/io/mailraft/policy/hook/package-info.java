/**
 * Calls of hooks: code and applications of the operator that decide about mail, and built-in hooks.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.policy.hook.HookChain} calls the hooks of {@link io.mailraft.plugin} in their
 * order. {@link io.mailraft.policy.hook.Hooks} creates the chain, and replaces it when the cluster
 * document changes. The result of all of them is a {@link io.mailraft.policy.hook.HookDecision}.
 *
 * <h2>Invariants</h2>
 *
 * Hooks are called before the message is committed, and their decisions are a part of its record. A
 * hook gets a copy of the message. Its changes are used only if it returns in time. If a message
 * hook is configured, a message is accepted only after a complete and valid answer.
 *
 * <h2>Threads</h2>
 *
 * A call blocks the thread that receives the message. Each hook that does I/O has threads of its
 * own ({@link io.mailraft.policy.hook.HookRunner}). One Armeria thread per HTTP hook sends the
 * requests.
 *
 * <h2>Failure</h2>
 *
 * If a hook fails, is slow, or returns an invalid answer, the client gets a temporary error, unless
 * the settings let the mail pass. Logs and metrics name the hook.
 *
 * <h2>Security</h2>
 *
 * Answers of HTTP hooks are limited in size and time. They can contain private keys, so they are
 * not logged.
 *
 * <h2>Known limits</h2>
 *
 * A call that ignores its interrupt keeps one thread of its hook. After half of the recent calls of
 * an HTTP hook have failed, calls are skipped for some seconds.
 */
@NullMarked
package io.mailraft.policy.hook;

import org.jspecify.annotations.NullMarked;
