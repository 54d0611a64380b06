package io.mailraft.delivery.reply;

import io.mailraft.config.receiver.AutomationRule;
import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.runtime.flow.Sender;
import java.util.Optional;

/** Receiver of refusals to which rules of {@code automation} apply. */
@FunctionalInterface
public interface RefusalListener {

  /** Listener that does nothing. */
  RefusalListener NONE = refusal -> {};

  /**
   * Refusal of a connection, or of one or more deliveries, by a remote host.
   *
   * @param zone name of the sending zone
   * @param site name under which the receiver's refusals are counted, see {@link
   *     io.mailraft.config.zone.ReceiverResolver#siteName}
   * @param source local address; for connections from the node's own addresses, the one that
   *     represents all of them
   * @param host name and address of the remote host
   * @param reply reply of the host
   * @param classification category and action
   * @param mailbox recipient that must count only once; empty if the refusal concerns the
   *     connection
   * @param sender sender that the refusal names; empty if it concerns all senders
   * @param domain recipient domain of a refusal after RCPT or the content; empty if it concerns the
   *     whole site
   * @param rule rule of the receiver that applies
   * @param traffic mail of the zone from this node to the site
   */
  record Refusal(
      String zone,
      String site,
      String source,
      String host,
      SmtpReply reply,
      Classification classification,
      Optional<String> mailbox,
      Optional<Sender> sender,
      Optional<Domain> domain,
      AutomationRule rule,
      Traffic traffic) {}

  /**
   * Recipient domain that has refused mail.
   *
   * @param traffic mail of the zone from this node to the domain
   */
  record Domain(String name, Traffic traffic) {}

  /**
   * Mail to a site.
   *
   * @param sentPerMinute sends
   * @param acceptedPerMinute sends that the site did not refuse
   */
  record Traffic(int sentPerMinute, int acceptedPerMinute) {}

  /**
   * Handles a refusal, once for each rule. Called on an event loop without locks, so the method
   * must not block.
   */
  void onRefusal(Refusal refusal);

  /** Called when a site has accepted the message that tests a paused source. Must not block. */
  default void onTestPassed(ReceiverAction pause) {}

  /**
   * Handles the outcome of a delivery to a site with a rule for {@code unreachable}. Must not
   * block.
   *
   * @param site name of the site, as in {@link Refusal}
   * @param failure why no host was reached; empty if one was
   */
  default void onAttempt(AutomationRule rule, String zone, String site, Optional<String> failure) {}
}
