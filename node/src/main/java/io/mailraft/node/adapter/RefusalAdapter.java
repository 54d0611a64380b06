package io.mailraft.node.adapter;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.receiver.AutomationRule;
import io.mailraft.config.receiver.AutomationRule.Action;
import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.config.receiver.ReceiverActions;
import io.mailraft.delivery.reply.RefusalListener;
import io.mailraft.delivery.route.DefaultSources;
import io.mailraft.queue.ClusterControl;
import io.mailraft.queue.automation.AutomaticActions;
import io.mailraft.queue.control.NodeAssignment;
import java.time.Duration;
import java.util.Optional;

/** Adapter that passes refusals from delivery to the automatic actions of the cluster. */
public final class RefusalAdapter implements RefusalListener {
  private final String self;
  private final ClusterControl queue;

  /**
   * @param self name of this node
   */
  public RefusalAdapter(String self, ClusterControl queue) {
    this.self = self;
    this.queue = queue;
  }

  /** Returns the name of the source of a node whose addresses are not configured. */
  private static String unnamedSource(String node) {
    return "node " + node;
  }

  /** Returns the actions with the names that delivery on a node has for its sources. */
  static ReceiverActions actions(NodeAssignment assignment, String node) {
    return assignment.actions().withSourceNamed(unnamedSource(node), DefaultSources.ANY);
  }

  @Override
  public void onRefusal(Refusal refusal) {
    Optional<AutomaticActions.RefusingDomain> domain =
        refusal
            .domain()
            .map(one -> new AutomaticActions.RefusingDomain(one.name(), traffic(one.traffic())));

    queue
        .actions()
        .onRefusal(
            rule(refusal),
            refusal.zone(),
            refusal.site(),
            nameInCluster(refusal.source()),
            refusal.reply().text(),
            refusal.mailbox(),
            refusal.sender(),
            domain,
            traffic(refusal.traffic()));
  }

  private static AutomaticActions.Traffic traffic(Traffic traffic) {
    return new AutomaticActions.Traffic(traffic.sentPerMinute(), traffic.acceptedPerMinute());
  }

  private String nameInCluster(String source) {
    return source.equals(DefaultSources.ANY) ? unnamedSource(self) : source;
  }

  @Override
  public void onTestPassed(ReceiverAction pause) {
    queue.actions().onTestPassed(pause, nameInCluster(pause.source()));
  }

  @Override
  public void onAttempt(AutomationRule rule, String zone, String site, Optional<String> failure) {
    queue.actions().onAttempt(rule, zone, site, failure);
  }

  /**
   * A receiver limits a new address long before it limits the established ones. A lower rate for
   * the zone would also delay their mail, and would fall further with each refusal of the new one.
   * The pause lasts for the day, so that the retries leave from the others.
   */
  private AutomationRule rule(Refusal refusal) {
    AutomationRule rule = withDuration(refusal.rule());
    boolean onlyNewSource =
        rule.action() == Action.SLOW_DOWN
            && refusal.sender().isEmpty()
            && queue
                .warmUps()
                .hasEstablishedAlternative(refusal.source(), refusal.zone(), refusal.site());
    return onlyNewSource
        ? new AutomationRule(
            rule.when(),
            rule.times(),
            rule.within(),
            Action.PAUSE_SOURCE,
            Optional.of(queue.warmUps().restOfDay()),
            rule.zone())
        : rule;
  }

  private AutomationRule withDuration(AutomationRule rule) {
    Duration pause =
        queue
            .settings()
            .map(ClusterDocumentSettings::blocklistPause)
            .orElse(ClusterDocumentSettings.BLOCKLIST_PAUSE);
    return rule.duration().isPresent()
        ? rule
        : new AutomationRule(
            rule.when(),
            rule.times(),
            rule.within(),
            rule.action(),
            Optional.of(pause),
            rule.zone());
  }
}
