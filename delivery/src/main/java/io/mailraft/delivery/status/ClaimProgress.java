package io.mailraft.delivery.status;

import java.time.Instant;
import java.util.Optional;

/**
 * Progress of a claim at one moment.
 *
 * @param step current step
 * @param detail what the claim waits for
 * @param source local address; empty if none is chosen
 * @param host remote host, with its address if known; empty if none is chosen
 * @param since start of the step
 * @param cause why the site cannot take the claim now; empty if the claim does not wait for that
 */
public record ClaimProgress(
    Step step,
    String detail,
    String source,
    String host,
    Instant since,
    Optional<SiteStatus.Phase> cause) {

  /** Creates the progress of a claim that its site does not delay. */
  public ClaimProgress(Step step, String detail, String source, String host, Instant since) {
    this(step, detail, source, host, since, Optional.empty());
  }

  /** Steps of a claim. */
  public enum Step {
    /** The route of its domain is being looked up. */
    ROUTING,
    /** The claim waits at its site; the detail gives the reason. */
    WAITING,
    /** The first connection to the site is being opened. */
    CONNECTING,
    /** The first connection to the site is open; the host has not completed the greeting. */
    GREETING,
    /** The reply to MAIL is pending. */
    MAIL,
    /** The reply to RCPT is pending. */
    RCPT,
    /** The reply to DATA is pending. */
    DATA,
    /** The content is being sent. */
    CONTENT,
    /** The reply to the final dot is pending. */
    FINAL_DOT,
    /** The claim is between two steps. */
    BETWEEN
  }
}
