package io.mailraft.queue.model;

import io.mailraft.api.log.Envelope;
import io.mailraft.config.address.MailAddress;
import io.mailraft.config.address.MailDomain;
import io.mailraft.config.value.DomainName;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Address of an entry as it is stored: the {@link MailAddress#key()} of an address, or a domain
 * that stands for all of its addresses, but not for those of its subdomains.
 *
 * <p>Release 0.1 stored local parts as they were typed. Such entries can be removed, and stop the
 * mail to an address like {@code a..b@example.com}, whose normal form has quotes.
 */
public final class SuppressedAddress {
  private static final String WILDCARD = "*@";

  private SuppressedAddress() {}

  /** Returns the stored form; empty if the text is neither an address nor a domain. */
  public static Optional<String> of(String text) {
    return text.indexOf('@') < 0
        ? MailDomain.ofInput(text).filter(domain -> domain.indexOf('.') > 0)
        : MailAddress.of(text).map(MailAddress::key);
  }

  /** Returns the problem of a text that is valid, but is meant as a pattern. */
  public static Optional<String> wildcardProblem(String text) {
    return of(text)
        .filter(address -> address.startsWith(WILDCARD) && !text.contains("\"*\""))
        .map(address ->
            "has a wildcard; for all addresses of the domain, write only " + domainOf(address));
  }

  /**
   * Returns the addresses of the entries that apply to a recipient, the domain last.
   *
   * @param stored result of {@link #of}
   */
  public static List<String> covering(String stored) {
    String domain = domainOf(stored);
    if (domain.equals(stored)) {
      return List.of(domain);
    }
    return withoutQuotes(stored)
        .map(typed -> List.of(stored, typed, domain))
        .orElseGet(() -> List.of(stored, domain));
  }

  /** Returns the forms besides {@link #of} in which release 0.1 can have stored a text. */
  public static Stream<String> typedForms(String text) {
    return Stream.concat(
        MailDomain.ofAddress(text).map(domain -> MailAddress.key(text, domain)).stream(),
        of(text).flatMap(SuppressedAddress::withoutQuotes).stream());
  }

  /** Returns an address without its quotes, if that is a spelling of the same address. */
  private static Optional<String> withoutQuotes(String stored) {
    return stored.startsWith("\"")
        ? Optional.of(stored.replace("\"", ""))
            .filter(typed -> of(typed).equals(Optional.of(stored)))
        : Optional.empty();
  }

  /** Returns the domain of a stored address, or a stored domain itself. */
  static String domainOf(String stored) {
    return stored.substring(stored.lastIndexOf('@') + 1);
  }

  /** Returns whether an address counts as bad after a host has said that it does not exist. */
  public static boolean isBadAddress(Envelope message, String recipient) {
    boolean ofAccount = !MessageOwner.isReport(message) && MessageOwner.of(message).isPresent();
    return isBadAddress(message.getSender(), ofAccount, recipient);
  }

  /**
   * Some hosts refuse bounces to valid addresses, and strangers choose where reports go. But an
   * account must not avoid its entries with the null sender.
   */
  public static boolean isBadAddress(String sender, boolean ofAccount, String recipient) {
    return (ofAccount || !sender.isEmpty()) && !isVariant(recipient);
  }

  /**
   * A host can refuse an unusual spelling of a domain. An entry would stop mail to the usual one.
   * Only mail that release 0.1 has queued can have such a spelling.
   */
  public static boolean isVariant(String recipient) {
    return DomainName.isVariant(recipient.substring(recipient.lastIndexOf('@') + 1));
  }
}
