package io.mailraft.ingress.submission;

import io.mailraft.policy.hook.HookChain;
import io.mailraft.queue.submit.MessageSubmission;
import io.mailraft.runtime.memory.HeapBudget;
import java.time.InstantSource;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Path of a message from a listener through the hooks and the router to the queue. Several
 * listeners can share it.
 *
 * @param node name of this node
 * @param uploads queue for messages
 * @param zones chooses the zones of recipients
 * @param clock clock for Date fields and the time of acceptance
 * @param heap memory budget for messages that are being received
 * @param hooks returns the current hooks, which the caller closes
 * @param rules rules for quotas, priorities, header fields and lists
 * @param onRefused receives the submissions that a listener has refused; must not block
 */
public record SubmissionPath(
    String node,
    MessageSubmission uploads,
    ZoneChooser zones,
    InstantSource clock,
    HeapBudget heap,
    Supplier<HookChain> hooks,
    SubmissionRules rules,
    Consumer<RefusedMessage> onRefused) {
  /** Creates a path that keeps no refusals, for test messages. */
  public SubmissionPath(
      String node,
      MessageSubmission uploads,
      ZoneChooser zones,
      InstantSource clock,
      HeapBudget heap,
      Supplier<HookChain> hooks,
      SubmissionRules rules) {
    this(node, uploads, zones, clock, heap, hooks, rules, _ -> {});
  }

  /** Creates a path without rules, for trials of the rewriting. */
  public SubmissionPath(
      String node,
      MessageSubmission uploads,
      ZoneChooser zones,
      InstantSource clock,
      HeapBudget heap,
      Supplier<HookChain> hooks) {
    this(node, uploads, zones, clock, heap, hooks, SubmissionRules.NONE);
  }

  /** Creates a path without hooks, for reports and for messages of the node itself. */
  public SubmissionPath(
      String node,
      MessageSubmission uploads,
      ZoneChooser zones,
      InstantSource clock,
      HeapBudget heap) {
    this(node, uploads, zones, clock, heap, () -> HookChain.NONE);
  }
}
