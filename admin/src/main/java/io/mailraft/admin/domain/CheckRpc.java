package io.mailraft.admin.domain;

import io.grpc.Status;
import io.mailraft.admin.call.ErrorStatus;
import io.mailraft.admin.domain.check.DomainCheck;
import io.mailraft.admin.domain.check.Finding;
import io.mailraft.api.admin.CheckDomainRequest;
import io.mailraft.api.admin.CheckDomainResponse;
import io.mailraft.api.admin.CheckFinding;
import io.mailraft.config.value.DomainName;
import io.mailraft.mail.header.HeaderFields;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.BiFunction;

/** RPC that checks a sender domain. */
final class CheckRpc {
  /** Limit of the header section. Each of its lines costs several objects. */
  private static final int HEADER_BYTES_MAX = 256 << 10;

  /** Limit of concurrent checks. Each can keep some MiB of DNS answers. */
  private static final int CHECKS_MAX = 8;

  private final Semaphore checks = new Semaphore(CHECKS_MAX);
  private final BiFunction<String, Optional<HeaderFields>, List<Finding>> check;

  CheckRpc(BiFunction<String, Optional<HeaderFields>, List<Finding>> check) {
    this.check = check;
  }

  /**
   * Checks a domain.
   *
   * @throws IllegalArgumentException if the name is not a domain, or the header is too large
   */
  CheckDomainResponse handle(CheckDomainRequest request) {
    String domain = DomainName.ofSenders(request.getDomain());
    if (request.getHeader().size() > HEADER_BYTES_MAX) {
      throw new IllegalArgumentException(
          "header: %d bytes; expected at most %d"
              .formatted(request.getHeader().size(), HEADER_BYTES_MAX));
    }
    byte[] header = request.getHeader().toByteArray();
    List<Finding> findings =
        limited(
            domain,
            header.length == 0 ? Optional.empty() : Optional.of(HeaderFields.parse(header)));
    CheckDomainResponse.Builder response =
        CheckDomainResponse.newBuilder().setDomain(domain).setFailed(DomainCheck.failed(findings));
    for (Finding finding : findings) {
      response.addFindings(
          CheckFinding.newBuilder()
              .setStatus(finding.status().name().toLowerCase(Locale.ROOT))
              .setTopic(finding.topic())
              .setText(finding.text())
              .setConsequence(finding.consequence())
              .setRemedy(finding.remedy().orElse("")));
    }
    return response.build();
  }

  private List<Finding> limited(String domain, Optional<HeaderFields> header) {
    if (!checks.tryAcquire()) {
      throw ErrorStatus.error(
          Status.RESOURCE_EXHAUSTED,
          "this node checks " + CHECKS_MAX + " domains already; try again later");
    }
    try {
      return check.apply(domain, header);
    } finally {
      checks.release();
    }
  }
}
