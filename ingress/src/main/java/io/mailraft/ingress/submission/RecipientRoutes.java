package io.mailraft.ingress.submission;

import io.mailraft.api.log.QueuePriority;
import io.mailraft.api.log.Recipient;
import io.mailraft.config.zone.RoutingHeaders;
import io.mailraft.policy.hook.HookChain;
import io.mailraft.policy.hook.HookDecision;
import io.mailraft.policy.hook.HookException;
import io.mailraft.policy.hook.HookMessage;
import io.mailraft.policy.hook.RecipientAddress;
import io.mailraft.queue.automation.SenderActions.Restriction;
import io.mailraft.queue.model.Flows;
import io.mailraft.queue.model.QueueException;
import io.mailraft.router.MessageRouter;
import io.mailraft.router.RoutingInput;
import io.mailraft.router.SkippedZone;
import io.mailraft.router.ZoneDecision;
import io.mailraft.runtime.text.AsciiCase;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Choice of the zone for each recipient of one message. */
final class RecipientRoutes {
  private final SubmissionContext context;
  private final ClientInfo client;
  private final RoutingHeaders headers;
  private final String sender;
  private final HookDecision decision;
  private final Predicate<String> openZones;
  private final RoutingInput input;
  private final MessageRouter router;
  private final Set<SkippedZone> skipped = new LinkedHashSet<>();

  /**
   * @param sender reverse path without brackets
   * @param decision decision of hooks about the whole message
   * @throws QueueException if the node has not read the accounts yet, or the own zone is missing
   */
  RecipientRoutes(
      SubmissionContext context,
      ClientInfo client,
      RoutingHeaders headers,
      String sender,
      HookDecision decision)
      throws QueueException {
    this.openZones = client.rights().openZones();
    checkOwnZone(client.rights());
    this.context = context;
    this.client = client;
    this.headers = headers;
    this.sender = sender;
    this.decision = decision;
    this.input = input(decision);
    this.router = context.zones().route(input);
  }

  /** No other zone takes the place of an own zone that a forced change has removed. */
  private static void checkOwnZone(SenderRights rights) throws QueueException {
    Optional<String> own = rights.limits().policy().ownZone();
    if (own.isPresent()
        && rights
            .reserved()
            .get()
            .filter(now -> now.document().zones().containsKey(own.get()))
            .isEmpty()) {
      throw new QueueException(
          QueueException.Reason.BUSY,
          "the own zone " + own.get() + " of the account does not exist; ask the operator");
    }
  }

  private RoutingInput input(HookDecision by) {
    // Hooks belong to the operator, and can choose any zone, unless the account has its own.
    return by.submission(headers, sender, client.origin(), client.trusted())
        .ofAccount(
            client.rights().limits().policy().ownZone(),
            zone ->
                openZones.test(zone)
                    || by.zone().filter(named -> AsciiCase.equal(named.strip(), zone)).isPresent());
  }

  /** Returns the properties of the message for routing. */
  RoutingInput input() {
    return input;
  }

  /** Returns the zone of a recipient by the rules and the decision about the whole message. */
  String zoneOf(RecipientAddress address) {
    return router.decide(address.address(), address.domain()).zone();
  }

  /** Returns the zones that were named for the message, but not used. */
  Set<SkippedZone> skipped() {
    return skipped;
  }

  /**
   * Returns the recipients as they are stored, followed by the blind copies that hooks have added.
   *
   * @param hooks hooks for the zone of each recipient
   * @param inspected message for these hooks; empty if there are none
   * @throws QueueException if the account cannot use a zone
   * @throws HookException if a hook refuses the message
   */
  List<Recipient> recipients(
      List<RecipientAddress> addresses, HookChain hooks, Optional<HookMessage> inspected)
      throws QueueException, HookException {
    List<Recipient> recipients = new ArrayList<>(addresses.size());
    Restriction restriction = context.rules().restriction(client.user());
    for (RecipientAddress address : addresses) {
      Route route = route(address, hooks, inspected);
      skipped.addAll(route.zone().refused());
      if (!client.rights().limits().allowsZone(route.zone().zone())) {
        throw SenderCheck.forbidden(
            "The account cannot use the zone " + route.zone().zone() + " of this message");
      }
      Recipient.Builder recipient = stored(address, route).setSeq(recipients.size() + 1);
      restriction.zone().ifPresent(recipient::setZone);
      if (restriction.lowPriority()) {
        recipient.clearPriority();
      }
      recipients.add(recipient.build());
    }
    if (inspected.isPresent() && !inspected.get().copies().isEmpty()) {
      // The zone that the client has named, its priority and its restrictions do not apply to
      // copies.
      RecipientRoutes ofCopies =
          new RecipientRoutes(context, client, new WithoutZone(headers), sender, decision);
      for (RecipientAddress address : inspected.get().copies()) {
        Recipient.Builder copy = stored(address, ofCopies.route(address, hooks, inspected));
        if (copy.getPriority() == QueuePriority.QUEUE_PRIORITY_UNSPECIFIED) {
          copy.setPriority(QueuePriority.PRIORITY_NORMAL);
        }
        recipients.add(copy.setSeq(recipients.size() + 1).setCopy(true).build());
      }
    }
    return recipients;
  }

  /** Header fields of a message without the zone that its client has named. */
  private record WithoutZone(RoutingHeaders headers) implements RoutingHeaders {
    @Override
    public Optional<String> sendingZone() {
      return Optional.empty();
    }

    @Override
    public Optional<String> fromDomain() {
      return headers.fromDomain();
    }

    @Override
    public Map<String, String> values(Set<String> names) {
      return headers.values(names);
    }
  }

  /** Zone of a recipient, and what hooks have decided about this recipient. */
  private record Route(ZoneDecision zone, HookDecision own) {}

  private Route route(RecipientAddress address, HookChain hooks, Optional<HookMessage> inspected)
      throws HookException {
    HookDecision own = address.decision();
    ZoneDecision zone = zone(address, own);
    if (inspected.isPresent() && hooks.hasRoutingHooks()) {
      own = hooks.route(inspected.get(), address.address(), zone.zone(), own);
      zone = zone(address, own);
    }
    return new Route(zone, own);
  }

  private Recipient.Builder stored(RecipientAddress address, Route route) {
    Recipient.Builder recipient =
        Recipient.newBuilder()
            .setAddress(address.address())
            .setDomain(address.domain())
            .setZone(route.zone().zone())
            .setNotify(address.conditions())
            .setOriginal(address.originalRecipient());
    HookDecision own = route.own();
    own.priority().map(Flows::stored).ifPresent(recipient::setPriority);
    own.hold().or(decision::hold).ifPresent(recipient::setHeld);
    own.discard().or(decision::discard).ifPresent(recipient::setDiscarded);
    own.defer()
        .ifPresent(delay -> recipient.setSendAtMillis(context.clock().millis() + delay.toMillis()));
    return recipient;
  }

  private ZoneDecision zone(RecipientAddress address, HookDecision own) {
    return (own.zone().isPresent() ? context.zones().route(input(own)) : router)
        .decide(address.address(), address.domain());
  }
}
