package io.mailraft.queue;

import com.google.common.base.Suppliers;
import io.mailraft.api.admin.GetStatisticsRequest;
import io.mailraft.api.admin.Selection;
import io.mailraft.api.admin.StatisticsRow;
import io.mailraft.config.problem.Suggestion;
import io.mailraft.config.problem.UnknownName;
import io.mailraft.config.value.DomainName;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.model.NameRegistry;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.query.MessageQuery;
import io.mailraft.queue.query.ReadMeter;
import io.mailraft.queue.selection.DeliverySelection;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.flow.Sender;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Checks of the accounts, zones and sender domains that one request names. They throw {@link
 * NoSuchElementException} with a hint. Only {@link #checkOwn} is for requests of customers.
 *
 * <p>A name is known if it exists, or if the cluster still has its mail, counts or suspension. So
 * the remains of a removed account or zone stay reachable. Only a name that does not exist costs
 * reads of the queue and the statistics. An empty name is no filter, and passes.
 */
public final class KnownNames {
  private final QueueMessages queue;
  private final NameRegistry registry;
  private final ReadMeter meter;
  private final Supplier<Set<Sender>> openSenders;

  KnownNames(QueueMessages queue, ReadMeter meter) {
    this.queue = queue;
    this.registry = queue.accounts().names();
    this.meter = meter;
    this.openSenders = Suppliers.memoize(() -> queue.browser(OwnerFilter.ALL, meter).senders());
  }

  /** Checks the names in a selection. */
  public void check(Selection selection) {
    selection.getZonesList().forEach(this::checkZone);
    selection.getAccountsList().stream()
        .filter(name -> !name.equals(DeliverySelection.NONE))
        .forEach(this::checkAccountOrId);
    selection.getSenderDomainsList().forEach(this::checkSenderDomain);
  }

  /** Checks the names of three filters. */
  public void check(String account, String senderDomain, String zone) {
    checkAccountOrId(account);
    checkSenderDomain(senderDomain);
    checkZone(zone);
  }

  /**
   * Checks the filters of a customer. The result depends only on what the customer owns, so it does
   * not show which other names exist. A name is refused if it is a typing error in an own name.
   *
   * @param owner id of the account; empty for a client without one
   * @param usable returns whether the customer can use a zone
   */
  public void checkOwn(
      Optional<String> owner,
      String account,
      String senderDomain,
      String zone,
      Predicate<String> usable) {
    OwnerFilter own = owner.map(OwnerFilter::of).orElse(OwnerFilter.WITHOUT_OWNER);
    checkSpelling(
        UnknownName.ACCOUNT, account, owner.map(AccountIds::name).stream().toList(), () -> false);
    if (owner.isPresent() && !senderDomain.isEmpty()) {
      List<String> domains = registry.domains(owner);
      checkSpelling(
          UnknownName.DOMAIN,
          senderDomain,
          domains,
          () ->
              domains.stream().anyMatch(parent -> DomainName.isWithin(senderDomain, parent))
                  || hasMail(own, Optional.empty(), Optional.of(senderDomain), Optional.empty()));
    }
    checkSpelling(
        UnknownName.ZONE,
        zone,
        queue.settings().stream()
            .flatMap(settings -> settings.zones().keySet().stream())
            .filter(usable)
            .toList(),
        () -> hasMail(own, Optional.empty(), Optional.empty(), Optional.of(zone)));
  }

  private static void checkSpelling(
      UnknownName kind, String name, List<String> own, BooleanSupplier isUsed) {
    if (!name.isEmpty() && !own.contains(name)) {
      Optional<String> meant = Suggestion.misspelled(name, own);
      if (meant.isPresent() && !isUsed.getAsBoolean()) {
        throw new NoSuchElementException(kind.text(name, own, "did you mean " + meant.get() + "?"));
      }
    }
  }

  /** An id always passes, because the statistics omit rare accounts. */
  private void checkAccountOrId(String name) {
    if (name.indexOf(':') < 0) {
      checkAccount(name);
    }
  }

  /** Checks the name of an account, or of a user whom a trusted client has named. */
  public void checkAccount(String name) {
    if (!name.isEmpty() && !isAccount(name)) {
      throw new NoSuchElementException(UnknownName.ACCOUNT.text(name, registry.accounts()));
    }
  }

  /** Checks the name or id of an account, or a sender domain, which has a dot. */
  public void checkAccountOrSenderDomain(String name) {
    if (DomainName.of(name).filter(domain -> domain.contains(".")).isEmpty()) {
      checkAccountOrId(name);
    } else if (!isAccount(name)) {
      checkSenderDomain(name);
    }
  }

  private boolean isAccount(String name) {
    return isAccountInUse(name)
        || queue.cluster().targets().find(SuspensionTarget.Kind.ACCOUNT, name).isPresent()
        || hasMail(OwnerFilter.ALL, Optional.of(name), Optional.empty(), Optional.empty())
        || hasCounts(GetStatisticsRequest.newBuilder().setAccount(name));
  }

  /** Returns whether an account exists, or has mail in the queue. */
  private boolean isAccountInUse(String name) {
    return registry.mayBeAccount(name)
        || openSenders.get().stream().anyMatch(sender -> sender.userName().equals(name));
  }

  /** Checks the name of a zone. */
  public void checkZone(String name) {
    Optional<Set<String>> zones = queue.settings().map(settings -> settings.zones().keySet());
    if (!name.isEmpty()
        && zones.filter(known -> !known.contains(name)).isPresent()
        && !queue.zones().containsKey(name)
        && !queue.cluster().document().reroutes().containsKey(name)
        && queue.cluster().targets().find(SuspensionTarget.Kind.ZONE, name).isEmpty()
        && (hasOtherCase(name, zones.get())
            || !(hasCounts(GetStatisticsRequest.newBuilder().setZone(name))
                || hasMail(
                    OwnerFilter.ALL, Optional.empty(), Optional.empty(), Optional.of(name))))) {
      throw new NoSuchElementException(UnknownName.ZONE.text(name, zones.get()));
    }
  }

  /** The statistics ignore the case of a zone, but other filters would find nothing. */
  private static boolean hasOtherCase(String name, Set<String> zones) {
    return zones.stream().anyMatch(name::equalsIgnoreCase);
  }

  /** The caller refuses a text that is no domain. */
  private void checkSenderDomain(String text) {
    String name = DomainName.of(text).orElse("");
    if (!name.isEmpty()
        && !registry.mayBeSenderDomain(name)
        && openSenders.get().stream().noneMatch(sender -> sender.domain().equals(name))
        && !hasMail(OwnerFilter.ALL, Optional.empty(), Optional.of(name), Optional.empty())
        && !hasCounts(GetStatisticsRequest.newBuilder().setSenderDomain(name))) {
      throw new NoSuchElementException(
          UnknownName.DOMAIN.text(name, registry.domains(Optional.empty())));
    }
  }

  /** Searches the newest messages, which the statistics may not have counted yet. */
  private boolean hasMail(
      OwnerFilter owner,
      Optional<String> account,
      Optional<String> senderDomain,
      Optional<String> zone) {
    MessageQuery query =
        new MessageQuery(
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            List.of(),
            zone,
            Optional.empty(),
            0,
            MessageQuery.MILLIS_END,
            Optional.empty(),
            account,
            senderDomain);
    return !queue.history(owner, meter).search(query, Optional.empty(), 1).messages().isEmpty();
  }

  /** A counter that is 0 is not among the fields of a message. */
  private boolean hasCounts(GetStatisticsRequest.Builder filter) {
    StatisticsRow total =
        queue.statistics(filter.setFromMillis(1).build(), OwnerFilter.ALL, meter).getTotal();
    return total.getSum().getAllFields().values().stream().anyMatch(Long.class::isInstance);
  }
}
