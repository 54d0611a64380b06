package io.mailraft.delivery.smtp;

import io.mailraft.mail.smtp.SmtpReply;
import java.util.function.BooleanSupplier;

/**
 * Phase of a clean connection that waits for work.
 *
 * @param staysOpen whether the connection stays open when the idle timeout is over
 */
record IdlePhase(SmtpConnection connection, BooleanSupplier staysOpen) implements ConnectionPhase {
  @Override
  public String awaits() {
    return "work";
  }

  @Override
  public boolean staysOnTimeout() {
    return staysOpen.getAsBoolean();
  }

  @Override
  public boolean leavesOnTimeout() {
    return true;
  }

  @Override
  public void onReply(SmtpReply reply) {
    // Usually 421: the host closes idle connections sooner than this node.
    connection.lose(reply, false);
  }

  @Override
  public void onProxyFailed(SmtpReply reason) {
    connection.lose(reason, false);
  }

  @Override
  public void onLost(SmtpReply reason, boolean silent) {
    // No transaction is affected.
  }
}
