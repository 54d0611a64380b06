package io.mailraft.ingress.http.v1.events;

import io.mailraft.config.address.AddressFilter;
import io.mailraft.config.address.MailDomain;
import io.mailraft.config.value.DomainName;
import io.mailraft.config.value.MessageIdField;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.CursorCipher;
import io.mailraft.ingress.http.v1.QueryParameters;
import io.mailraft.mail.InputException;
import io.mailraft.queue.KnownNames;
import io.mailraft.queue.model.AccountDirectory;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.query.MessageQuery;
import io.mailraft.queue.query.MessageQuery.State;
import io.mailraft.queue.shard.row.SubjectWords;
import io.mailraft.security.account.Account;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Query parameters of a search for messages. */
final class SearchParameters {
  private static final String[] NAMES = {
    "recipient",
    "sender",
    "senderDomain",
    "account",
    "subject",
    "messageId",
    "tag",
    "zone",
    "state",
    "after",
    "before",
    "countStates",
    "cursor",
    "limit"
  };

  private static final String NULL_SENDER = "<>";

  private final QueryParameters parameters;

  /**
   * @throws InputException if the request has an unknown parameter
   */
  SearchParameters(HttpCall exchange) throws InputException {
    this.parameters = QueryParameters.of(exchange, NAMES);
  }

  int limit() throws InputException {
    return parameters.limit();
  }

  /** Returns whether each message gets the number of its deliveries in each state. */
  boolean countsStates() throws InputException {
    String text = parameters.filter("countStates").orElse("false");
    if (!text.equals("true") && !text.equals("false")) {
      throw QueryParameters.invalid("countStates", "must be true or false");
    }
    return text.equals("true");
  }

  /** Returns the position at which a search continues. */
  Optional<MessageId> cursor(CursorCipher cursors) throws InputException {
    Optional<String> text = parameters.text("cursor");
    try {
      return text.map(cursors::decrypt).map(MessageId::parse);
    } catch (IllegalArgumentException e) {
      throw QueryParameters.invalid(
          "cursor", "must be the value of next from the previous page", e);
    }
  }

  MessageQuery query(AccountDirectory accounts) throws InputException {
    return new MessageQuery(
        recipient(),
        sender(),
        parameters.filter("tag"),
        subjectWords(),
        parameters.filter("zone"),
        state(),
        parameters.time("after", 0),
        parameters.time("before", MessageQuery.MILLIS_END),
        parameters.filter("messageId").map(MessageIdField::bare),
        parameters.filter("account").map(accounts::exact),
        senderDomain());
  }

  /**
   * Refuses unknown names, for a search that has found nothing.
   *
   * @param zones returns whether the client can use a zone
   */
  void checkNames(HttpCall exchange, KnownNames names, boolean readsAll, Predicate<String> zones)
      throws InputException {
    String account = parameters.filter("account").orElse("");
    String domain = senderDomain().orElse("");
    String zone = parameters.filter("zone").orElse("");
    try {
      if (readsAll) {
        names.check(account, domain, zone);
      } else {
        names.checkOwn(
            Account.of(exchange.context()).map(Account::id), account, domain, zone, zones);
      }
    } catch (NoSuchElementException e) {
      throw QueryParameters.invalid("invalid query:", String.valueOf(e.getMessage()), e);
    }
  }

  private Optional<String> senderDomain() throws InputException {
    Optional<String> text = parameters.filter("senderDomain");
    Optional<String> domain = text.flatMap(MailDomain::ofInput);
    if (text.isPresent() && domain.isEmpty()) {
      throw QueryParameters.invalid("senderDomain", "must be a domain such as example.com");
    }
    return domain;
  }

  private Optional<String> recipient() throws InputException {
    Optional<String> recipient = parameters.filter("recipient");
    if (recipient.isPresent() && !AddressFilter.isValid(recipient.get())) {
      String domain =
          DomainName.of(recipient.get())
              .filter(name -> name.indexOf('.') > 0)
              .orElse("example.net");
      throw QueryParameters.invalid(
          "recipient",
          "must be an address such as ada@example.net, or @ and a domain: recipient=@" + domain);
    }
    return recipient;
  }

  private Optional<String> sender() throws InputException {
    Optional<String> sender = parameters.filter("sender");
    if (sender.isPresent() && sender.get().equals(NULL_SENDER)) {
      return Optional.of("");
    }
    if (sender.isPresent() && sender.get().indexOf('@') < 1) {
      throw QueryParameters.invalid(
          "sender", "must be an address such as shop@example.com, or <> for the null sender");
    }
    return sender;
  }

  private List<String> subjectWords() throws InputException {
    Optional<String> subject = parameters.filter("subject");
    List<String> words = subject.map(SubjectWords::words).orElse(List.of());
    if (subject.isPresent() && words.isEmpty()) {
      throw QueryParameters.invalid(
          "subject", "must contain a word of the subject, such as invoice");
    }
    return words;
  }

  private Optional<State> state() throws InputException {
    Optional<String> text = parameters.filter("state");
    for (State state : State.values()) {
      if (text.filter(name(state)::equals).isPresent()) {
        return Optional.of(state);
      }
    }
    if (text.isEmpty()) {
      return Optional.empty();
    }
    throw QueryParameters.invalid(
        "state",
        "must be one of "
            + Arrays.stream(State.values())
                .map(SearchParameters::name)
                .collect(Collectors.joining(", ")));
  }

  static String name(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
