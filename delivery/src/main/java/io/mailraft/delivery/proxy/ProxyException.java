package io.mailraft.delivery.proxy;

import io.mailraft.config.zone.SourceProxy;
import io.mailraft.mail.smtp.SmtpReply;
import java.io.IOException;

/** Failure of a proxy. It says nothing about the host behind the proxy. */
public final class ProxyException extends IOException {
  private static final long serialVersionUID = 1;

  ProxyException(SourceProxy proxy, String problem) {
    super(proxy + " has failed: " + problem);
  }

  /** Returns the failure as the reason of an outcome. */
  public SmtpReply reply() {
    return SmtpReply.of(451, "4.3.0", String.valueOf(getMessage()));
  }
}
