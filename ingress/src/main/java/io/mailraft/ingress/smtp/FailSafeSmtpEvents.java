package io.mailraft.ingress.smtp;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decorator that logs exceptions of an event listener. A failure of a metric must not affect the
 * reply to a client.
 */
record FailSafeSmtpEvents(SmtpEvents listener) implements SmtpEvents {
  private static final Logger LOG = LoggerFactory.getLogger(FailSafeSmtpEvents.class);

  @Override
  public void sessionOpened() {
    guard(listener::sessionOpened);
  }

  @Override
  public void sessionClosed() {
    guard(listener::sessionClosed);
  }

  @Override
  public void sessionRefused(Refusal reason) {
    guard(() -> listener.sessionRefused(reason));
  }

  @Override
  public void messageRefused(int code, String enhanced) {
    guard(() -> listener.messageRefused(code, enhanced));
  }

  private static void guard(Runnable event) {
    try {
      event.run();
    } catch (RuntimeException e) {
      LOG.error("listener of SMTP events failed", e);
    }
  }
}
