package io.mailraft.feedback.report;

import io.mailraft.api.log.Envelope;
import io.mailraft.config.address.MailDomain;
import io.mailraft.config.feedback.ReportSettings;
import io.mailraft.config.feedback.TrustedReporters;
import io.mailraft.config.value.Cidr;
import io.mailraft.delivery.dkim.SignatureVerifier;
import io.mailraft.mail.address.FromDomain;
import io.mailraft.mail.dkim.BodyHashes;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.task.ComputePool;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Check whether a report comes from a reporter that the operator trusts. Thread-safe. */
public final class ReporterCheck {
  private static final Logger LOG = LoggerFactory.getLogger(ReporterCheck.class);

  private final SignatureVerifier signatures;

  public ReporterCheck(SignatureVerifier signatures) {
    this.signatures = signatures;
  }

  /** Returns whether the client that has delivered a report is in a trusted network. */
  static boolean isTrustedClient(TrustedReporters trusted, Envelope report) {
    return Cidr.anyContains(trusted.networks(), InetAddress.ofLiteral(report.getOrigin()));
  }

  /**
   * Returns false if the To field of a complaint shows that it was written for somebody else.
   * Anybody can get signed complaints about own mail, which can contain any identifier, and send
   * them again. The last field counts, because a signature covers that one (RFC 6376 5.4.2).
   *
   * @param recipient envelope recipient of the complaint
   * @param beginning beginning of the content, with its header section
   */
  static boolean isForOperator(ReportSettings settings, String recipient, byte[] beginning) {
    List<String> fields = HeaderFields.parse(beginning).values("to");
    String to = fields.isEmpty() ? "" : fields.getLast();
    List<String> domains = ComputePool.SHARED.run("report", () -> FromDomain.all(to));
    List<String> own =
        Stream.of(recipient, settings.postmaster())
            .flatMap(address -> MailDomain.ofAddress(address).stream())
            .toList();
    if (domains.isEmpty()
        || domains.contains(settings.domain())
        || own.stream().anyMatch(domains::contains)) {
      return true;
    }
    LOG.info(
        "complaint not trusted: its To field has neither reports.domain nor the domain of reports.postmaster domain={}",
        domains.getFirst());
    return false;
  }

  /**
   * Returns whether a trusted domain has signed a report. Blocks for DNS lookups.
   *
   * @param beginning beginning of the content, with its header section
   * @throws QueueException if a key cannot be looked up now, so that the report must be sent again
   */
  boolean hasTrustedSignature(TrustedReporters trusted, byte[] beginning, BodyHashes body)
      throws QueueException {
    // Unseen fields could change the meaning of signed ones.
    if (body.headerBytes() > beginning.length) {
      return false;
    }
    try {
      return signatures.isSignedBy(trusted.domains(), HeaderFields.parse(beginning), body);
    } catch (IOException e) {
      LOG.warn("report deferred error=\"{}\"", e.getMessage());
      throw new QueueException(
          QueueException.Reason.BUSY, "the signature of the report cannot be checked now", e);
    }
  }
}
