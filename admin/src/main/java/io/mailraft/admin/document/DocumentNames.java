package io.mailraft.admin.document;

import com.google.common.base.Suppliers;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.problem.Suggestion;
import io.mailraft.config.problem.UnknownName;
import io.mailraft.config.quota.Quota;
import io.mailraft.config.value.DomainName;
import io.mailraft.queue.model.NameRegistry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Accounts and sender domains that a cluster document names, but that do not exist.
 *
 * <p>Only a new name prevents a change. A name of a stored version gets a warning, so that an older
 * document can be applied after an account was removed. So does each account in a cluster without
 * accounts, because a new cluster gets its document first.
 */
final class DocumentNames {
  /** Lines in one result. The hint of each line is a comparison with all names. */
  private static final int LINES_MAX = 10;

  /** Unknown domains that are compared with those of the cluster. */
  private static final int COMPARED_MAX = 200;

  private final NameRegistry registry;
  private final Supplier<List<String>> accounts;
  private final Supplier<List<String>> domains;

  /** The unknown names, each with the first key that has it. */
  private final Map<Name, String> unknown;

  private record Name(UnknownName kind, String text) {}

  DocumentNames(ClusterDocumentSettings settings, NameRegistry registry) {
    this.registry = registry;
    this.accounts = Suppliers.memoize(registry::accounts);
    this.domains = Suppliers.memoize(() -> registry.domains(Optional.empty()));
    this.unknown = names(settings);
    unknown.keySet().removeIf(this::mayExist);
    // Mail can come from domains that the cluster does not have. Only a typing error is a mistake.
    List<Name> misspelled =
        unknown.keySet().stream()
            .filter(name -> name.kind() == UnknownName.DOMAIN)
            .limit(COMPARED_MAX)
            .filter(name -> Suggestion.misspelled(name.text(), domains.get()).isPresent())
            .toList();
    unknown
        .keySet()
        .removeIf(name -> name.kind() == UnknownName.DOMAIN && !misspelled.contains(name));
  }

  private boolean mayExist(Name name) {
    return name.kind() == UnknownName.ACCOUNT
        ? registry.mayBeAccount(name.text())
        : registry.mayBeSenderDomain(name.text());
  }

  private static Map<Name, String> names(ClusterDocumentSettings settings) {
    Map<Name, String> names = new LinkedHashMap<>();
    addAccounts(
        names,
        "quotas.accounts",
        settings.quotas().accountNames().stream()
            .filter(key -> !key.equals(Quota.DEFAULT))
            .toList());
    settings
        .webhooks()
        .endpoints()
        .forEach((name, hook) ->
            addAccounts(
                names, "webhooks.endpoints." + name + ".accounts", hook.events().accounts()));
    settings
        .hooks()
        .checks()
        .forEach(check ->
            addAccounts(names, "hooks.checks." + check.name() + ".accounts", check.accounts()));
    settings
        .senderRules()
        .forEach(rule -> addAccounts(names, "senders.automation[].except", rule.except()));
    addDomains(names, "dkim.provider", settings.dkimProvider().stream());
    addDomains(
        names,
        "quotas.senderDomains",
        settings.quotas().senderDomains().keySet().stream()
            .filter(key -> !key.equals(Quota.DEFAULT)));
    settings
        .zones()
        .forEach((name, zone) ->
            addDomains(
                names,
                "zones." + name + ".senderDomains",
                zone.routing().senderDomains().stream().map(Object::toString)));
    return names;
  }

  private static void addAccounts(Map<Name, String> names, String key, Collection<String> added) {
    added.forEach(name -> names.putIfAbsent(new Name(UnknownName.ACCOUNT, name), key));
  }

  private static void addDomains(Map<Name, String> names, String key, Stream<String> patterns) {
    patterns
        .flatMap(text -> DomainName.of(text.startsWith("*.") ? text.substring(2) : text).stream())
        .forEach(name -> names.putIfAbsent(new Name(UnknownName.DOMAIN, name), key));
  }

  /**
   * Returns one line for each unknown name that prevents the change.
   *
   * @param stored settings of the stored versions, newest first; read only as far as needed
   */
  List<String> objections(Iterator<ClusterDocumentSettings> stored) {
    Map<Name, String> added = new LinkedHashMap<>(unknown);
    added.keySet().removeIf(name -> name.kind() == UnknownName.ACCOUNT && accounts.get().isEmpty());
    while (!added.isEmpty() && stored.hasNext()) {
      added.keySet().removeAll(names(stored.next()).keySet());
    }
    return lines(added);
  }

  /** Returns one line for each unknown name. */
  List<String> warnings() {
    return lines(unknown);
  }

  /** Returns the warnings, unless the cluster has no accounts yet. */
  List<String> notices() {
    return unknown.isEmpty() || accounts.get().isEmpty()
        ? List.of()
        : warnings().stream().map("the cluster document has an unknown name in "::concat).toList();
  }

  private List<String> lines(Map<Name, String> names) {
    List<String> lines = new ArrayList<>();
    names.entrySet().stream()
        .limit(LINES_MAX)
        .forEach(each -> lines.add(each.getValue() + ": " + text(each.getKey())));
    if (names.size() > LINES_MAX) {
      lines.add("further keys: %d more unknown names".formatted(names.size() - LINES_MAX));
    }
    return lines;
  }

  private String text(Name name) {
    return name.kind()
        .text(
            name.text(),
            name.kind() == UnknownName.ACCOUNT ? accounts.get() : domains.get(),
            "add it first, or remove the name");
  }
}
