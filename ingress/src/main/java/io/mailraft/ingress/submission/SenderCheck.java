package io.mailraft.ingress.submission;

import io.mailraft.config.address.MailDomain;
import io.mailraft.config.value.DomainName;
import io.mailraft.mail.address.FromDomain;
import io.mailraft.mail.header.ParsedHeaders;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.security.account.DomainOwners.Ownership;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Check of a client's right to send, and of the sender domains that it has used (I12). {@link
 * IncomingMessage} runs it for all submissions, before hooks change the message.
 */
public final class SenderCheck {
  private SenderCheck() {}

  /**
   * Checks the right to send and the envelope sender. Listeners can call this method to refuse a
   * client before the content.
   *
   * @param sender reverse path without brackets; the null sender has no domain
   * @throws QueueException with the reason {@code FORBIDDEN} if the client cannot use the sender
   */
  public static void checkSender(SenderRights rights, String sender) throws QueueException {
    if (!rights.maySend()) {
      throw forbidden("The account does not have the right to send mail");
    }
    if (!sender.isEmpty()) {
      checkDomain(rights, MailDomain.ofAddress(sender).orElse(""), "MAIL FROM");
    } else if (!rights.allowsNullSender()) {
      throw forbidden("The account cannot send mail with the null sender");
    }
  }

  /**
   * Checks the right to send and all sender domains of a message.
   *
   * @throws QueueException with the reason {@code FORBIDDEN} if one of them is not allowed
   */
  static void check(SenderRights rights, String sender, ParsedHeaders headers)
      throws QueueException {
    checkSender(rights, sender);
    if (!rights.allowsAllDomains()) {
      Optional<String> list = listDomain(rights, sender);
      for (String domain : fromDomains(headers)) {
        // The signature of a list would count for each address within its domain.
        if (list.isEmpty() || domain.isEmpty() || DomainName.isWithin(domain, list.get())) {
          checkDomain(rights, domain, "From field");
        }
      }
      // Mail programs show this field, and signatures cover it. Cron writes a name without a
      // domain.
      for (String domain : domains(headers, "sender")) {
        if (!domain.isEmpty() && (list.isEmpty() || DomainName.isWithin(domain, list.get()))) {
          checkDomain(rights, domain, "Sender field");
        }
      }
    }
  }

  /**
   * Returns the domain that signs for a mailing list or forwarder; empty for other clients, and for
   * a foreign envelope sender.
   */
  static Optional<String> listDomain(SenderRights rights, String sender) throws QueueException {
    String domain = MailDomain.ofAddress(sender).orElse("");
    return rights.limits().policy().foreignFrom() && rights.right(domain).namesDomain()
        ? Optional.of(rights.ownership(domain).map(Ownership::name).orElse(domain))
        : Optional.empty();
  }

  /** Returns the domains of all addresses in From. An empty text stands for invalid ones. */
  static Set<String> fromDomains(ParsedHeaders headers) {
    return domains(headers, "from");
  }

  private static Set<String> domains(ParsedHeaders headers, String name) {
    Set<String> domains = new LinkedHashSet<>();
    headers.values(name).forEach(field -> domains.addAll(FromDomain.all(field)));
    return domains;
  }

  private static void checkDomain(SenderRights rights, String domain, String place)
      throws QueueException {
    Optional<String> problem = rights.problem(domain);
    if (problem.isPresent()) {
      throw forbidden(problem.get() + " (" + place + ")");
    }
  }

  static QueueException forbidden(String text) {
    return new QueueException(Reason.FORBIDDEN, text, text);
  }
}
