package io.mailraft.admin.diagnose;

import com.google.re2j.Pattern;
import io.mailraft.api.actions.StoredSenderAction;
import io.mailraft.api.admin.RecipientRoute;
import io.mailraft.api.admin.RefusedZone;
import io.mailraft.api.admin.RouteRequest;
import io.mailraft.api.admin.RouteResponse;
import io.mailraft.config.address.MailAddress;
import io.mailraft.config.node.SmtpConfig;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.MimeLimits;
import io.mailraft.ingress.submission.SenderRights;
import io.mailraft.mail.header.HeaderSectionFilter;
import io.mailraft.mail.header.ParsedHeaders;
import io.mailraft.queue.model.QueueException;
import io.mailraft.router.MessageRouter;
import io.mailraft.router.Router;
import io.mailraft.router.RoutingInput;
import io.mailraft.router.ZoneDecision;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.Reservations;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Handler of {@code mailraft route}: determines the zone that a message would use. The message is
 * not sent, but parsed and routed with the same classes as received messages.
 */
public final class RouteRpc {
  private static final int RECIPIENTS_MAX = 1000;
  private static final int QUOTED_CHARS_MAX = 60;
  private static final Pattern HEADER = Pattern.compile("[!-9;-~]+[ \\t]*:[^\\r\\n\\x00]*");

  private final List<SmtpConfig> listeners;
  private final Router router;
  private final Function<String, Account> accounts;
  private final Supplier<Optional<Reservations>> reserved;
  private final Function<String, Optional<StoredSenderAction>> probations;

  /**
   * @param accounts returns the account with a name, or one with the defaults
   * @param reserved returns the zones that accounts have; empty before the node has read them
   * @param probations returns the automatic action that decides the zone of the account with an id
   */
  public RouteRpc(
      List<SmtpConfig> listeners,
      Router router,
      Function<String, Account> accounts,
      Supplier<Optional<Reservations>> reserved,
      Function<String, Optional<StoredSenderAction>> probations) {
    this.probations = probations;
    this.listeners = listeners;
    this.router = router;
    this.accounts = accounts;
    this.reserved = reserved;
  }

  /**
   * Returns the zones of the recipients, in the order of the request.
   *
   * @throws IllegalArgumentException if the request does not describe a valid message
   * @throws QueueException if the node has not read the accounts yet
   */
  public RouteResponse handle(RouteRequest request) throws QueueException {
    int recipients = request.getRecipientsCount();
    if (recipients == 0 || recipients > RECIPIENTS_MAX) {
      throw new IllegalArgumentException(
          recipients + " recipients; expected 1 to " + RECIPIENTS_MAX);
    }
    SmtpConfig listener = listener(request.getListener());
    Account account = accounts.apply(request.getAccount());
    boolean trusted = listener.trustRouting() || account.trustRouting();
    MessageRouter routing =
        router.route(
            new RoutingInput(
                    headers(request.getHeadersList(), listener),
                    sender(request.getSender()),
                    origin(request.getOrigin()),
                    trusted)
                .ofAccount(
                    account.limits().policy().ownZone(),
                    SenderRights.of(account, () -> true, reserved).openZones()));
    RouteResponse.Builder response =
        RouteResponse.newBuilder().setListener(listener.name()).setTrusted(trusted);
    for (String recipient : request.getRecipientsList()) {
      MailAddress address = MailAddress.parse(recipient);
      ZoneDecision decision = routing.decide(address.text(), address.domain());
      if (!account.limits().allowsZone(decision.zone())) {
        throw new IllegalArgumentException(
            "the message would be refused, because the account "
                + account.name()
                + " cannot use the zone "
                + decision.zone()
                + " of "
                + recipient);
      }
      RecipientRoute.Builder route = route(recipient, decision);
      probations.apply(account.id()).ifPresent(action -> replaceZone(route, action));
      response.addRoutes(route);
    }
    return response.build();
  }

  private static void replaceZone(RecipientRoute.Builder route, StoredSenderAction probation) {
    if (!route.getZone().equals(probation.getZone())) {
      route.addRefused(
          RefusedZone.newBuilder()
              .setZone(route.getZone())
              .setRule(route.getRule())
              .setReason("the account is on probation"));
    }
    route.setZone(probation.getZone()).setRule("automatic action").setMatch(probation.getTrigger());
  }

  private static RecipientRoute.Builder route(String recipient, ZoneDecision decision) {
    RecipientRoute.Builder route =
        RecipientRoute.newBuilder()
            .setRecipient(recipient)
            .setZone(decision.zone())
            .setRule(decision.rule().key())
            .setMatch(decision.match());
    decision
        .refused()
        .forEach(skipped ->
            route.addRefused(
                RefusedZone.newBuilder()
                    .setZone(skipped.zone())
                    .setRule(skipped.rule().key())
                    .setReason(skipped.reason().text())));
    return route;
  }

  private SmtpConfig listener(String name) {
    if (name.isEmpty()) {
      return listeners.getFirst();
    }
    return listeners.stream()
        .filter(listener -> listener.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                quoted(name)
                    + " is not an SMTP listener of this node; it has "
                    + listeners.stream().map(SmtpConfig::name).collect(Collectors.joining(", "))));
  }

  private static ParsedHeaders headers(List<String> fields, SmtpConfig listener) {
    HeaderSectionFilter section = new HeaderSectionFilter(listener.limits().maxHeaderBytes());
    for (String field : fields) {
      if (!HEADER.matcher(field).matches()) {
        throw new IllegalArgumentException(
            quoted(field) + " is not a header such as \"Name: value\"");
      }
      byte[] line = (field + "\r\n").getBytes(StandardCharsets.UTF_8);
      section.accept(line, 0, line.length);
    }
    if (section.exceeded().equals(Optional.of(HeaderSectionFilter.Limit.SECTION_BYTES))) {
      throw new IllegalArgumentException(
          "the headers are larger than the listener's limit of "
              + listener.limits().maxHeaderBytes()
              + " bytes");
    }
    if (section.tooLarge()) {
      throw new IllegalArgumentException(
          "more than %d headers, or From or Content-Type with more than %d bytes"
              .formatted(MimeLimits.FIELDS_MAX, MimeLimits.PARSED_FIELD_BYTES_MAX));
    }
    // Domain and time matter only for added fields, which are not used here.
    return section.seal(listener.hostname(), Instant.EPOCH);
  }

  private static String sender(String address) {
    return address.isEmpty() ? "" : MailAddress.parse(address).text();
  }

  private static Optional<InetAddress> origin(String address) {
    if (address.isEmpty()) {
      return Optional.empty();
    }
    try {
      if (address.indexOf('/') < 0) {
        return Optional.of(Cidr.parse(address).network());
      }
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(invalidOrigin(address), e);
    }
    throw new IllegalArgumentException(invalidOrigin(address));
  }

  private static String invalidOrigin(String address) {
    return quoted(address) + " is not a client address such as 192.0.2.1 or 2001:db8::1";
  }

  private static String quoted(String text) {
    return "'"
        + (text.length() > QUOTED_CHARS_MAX ? text.substring(0, QUOTED_CHARS_MAX) + "..." : text)
        + "'";
  }
}
