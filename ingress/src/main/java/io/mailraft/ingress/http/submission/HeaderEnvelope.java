package io.mailraft.ingress.http.submission;

import io.mailraft.ingress.compose.MailEnvelope;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.mail.address.AddressLimit;
import io.mailraft.mail.address.AddressList;
import io.mailraft.mail.address.Mailbox;
import io.mailraft.mail.header.HeaderFields;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Envelope of a raw message, from the query parameters or else from the message's header fields.
 */
public final class HeaderEnvelope {
  /** Names of the fields with the sender and the recipients, for error messages. */
  public record Names(String from, String to) {}

  private final AddressLimit limit;
  private final Names names;
  private final Optional<String> sender;
  private final List<Mailbox> recipients = new ArrayList<>();

  /**
   * Creates an envelope from the query parameters.
   *
   * @param from envelope sender; "" or "&lt;&gt;" for the null sender
   * @param to address lists
   * @param limit limit for the addresses of the message
   * @throws InputException if an address list is invalid or empty
   */
  public HeaderEnvelope(Optional<String> from, List<String> to, AddressLimit limit)
      throws InputException {
    this(from, to, limit, new Names("the parameter from", "the parameter to"));
  }

  /** Creates an envelope from fields with other names. */
  HeaderEnvelope(Optional<String> from, List<String> to, AddressLimit limit, Names names)
      throws InputException {
    this.limit = limit;
    this.names = names;
    this.sender = from.isPresent() ? Optional.of(reversePath(from.get())) : Optional.empty();
    for (String list : to) {
      AddressList.parse(names.to(), list, limit, true)
          .forEach(namedAddress -> recipients.addAll(namedAddress.mailboxes()));
    }
    if (!to.isEmpty() && recipients.isEmpty()) {
      throw new InputException(Fault.NO_RECIPIENTS, names.to() + " contains no address");
    }
  }

  private String reversePath(String text) throws InputException {
    if (text.isBlank() || text.strip().equals("<>")) {
      return "";
    }
    List<Mailbox> found =
        AddressList.parse(names.from(), text).stream()
            .flatMap(namedAddress -> namedAddress.mailboxes().stream())
            .toList();
    if (found.size() != 1) {
      throw new InputException(
          Fault.INVALID_PARAMETER, names.from() + " must be one address; found " + found.size());
    }
    return found.getFirst().address();
  }

  /** Returns the envelope from the header fields of a message alone. */
  public static MailEnvelope of(HeaderFields headers, AddressLimit limit) throws InputException {
    return new HeaderEnvelope(Optional.empty(), List.of(), limit).with(headers);
  }

  /**
   * Returns the envelope, with missing parts from the header fields.
   *
   * @throws InputException if there is no sender or no recipient
   */
  public MailEnvelope with(HeaderFields headers) throws InputException {
    List<Mailbox> to = new ArrayList<>(recipients);
    if (to.isEmpty()) {
      for (String name : List.of("to", "cc", "bcc")) {
        to.addAll(headers.mailboxes(name, limit));
      }
    }
    if (to.isEmpty()) {
      throw new InputException(
          Fault.NO_RECIPIENTS, "the message has no recipient; add To, Cc or Bcc, or " + names.to());
    }
    String from = sender.isPresent() ? sender.get() : sender(headers);
    boolean utf8 =
        Stream.concat(
                Stream.concat(Stream.of(from), to.stream().map(Mailbox::address)),
                Stream.of("from", "sender", "reply-to", "to", "cc")
                    .flatMap(name -> headers.addresses(name).stream()))
            .anyMatch(address -> address.chars().anyMatch(c -> c > 0x7e));
    return new MailEnvelope(from, to, utf8);
  }

  private String sender(HeaderFields headers) throws InputException {
    for (String name : List.of("from", "sender")) {
      List<Mailbox> found = headers.mailboxes(name, limit);
      if (!found.isEmpty()) {
        return found.getFirst().address();
      }
    }
    throw new InputException(
        Fault.INVALID_CONTENT, "the message has no sender; add From, or " + names.from());
  }
}
