package io.mailraft.security.acme;

import static java.util.function.Predicate.not;
import static java.util.stream.Collectors.joining;

import com.google.common.collect.Comparators;
import io.mailraft.api.secrets.StoredAcmeRefusal;
import io.mailraft.api.secrets.StoredAcmeState;
import io.mailraft.config.document.AcmeSettings;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Which names need an order at one moment. Each refused name has a wait of its own.
 *
 * @param certificates the stored certificates, beginning with the newest
 */
record CertificateNeeds(
    AcmeSettings settings, List<RenewalSchedule> certificates, StoredAcmeState state, Instant now) {
  private static final int DESCRIBED_MAX = 10;

  Optional<RenewalSchedule> newest() {
    return certificates.stream().findFirst();
  }

  /** Returns whether the newest certificate has a name. */
  boolean has(String name) {
    return newest().filter(each -> each.names().contains(name)).isPresent();
  }

  private Instant due(RenewalSchedule certificate, String name) {
    return state.getRequested()
        ? now
        : certificate.due(List.of(name), settings.directory().toString(), now);
  }

  private Instant needed(String name) {
    return newest().map(certificate -> due(certificate, name)).orElse(now);
  }

  private Instant endOfWait(long failedMillis, long nextAttemptMillis) {
    // A failure in the future was stored while the clock was ahead.
    return failedMillis > now.plus(Duration.ofMinutes(1)).toEpochMilli()
        ? now
        : Instant.ofEpochMilli(nextAttemptMillis);
  }

  /** Returns the failures of a name; a value without any if it has none. */
  StoredAcmeRefusal refusal(String name) {
    return state.getRefusalsOrDefault(name, StoredAcmeRefusal.getDefaultInstance());
  }

  private Instant endOfWait(String name) {
    return endOfWait(refusal(name).getFailedMillis(), refusal(name).getNextAttemptMillis());
  }

  /** Returns when the first name needs an order; empty if there are no names. */
  Optional<Instant> due() {
    return settings.names().stream()
        .map(name -> Comparators.max(needed(name), endOfWait(name)))
        .min(Comparator.naturalOrder());
  }

  boolean isDue() {
    return due().filter(not(now::isBefore)).isPresent();
  }

  /** Returns {@link #due}, or the end of the wait after a failure of the whole attempt. */
  Optional<Instant> nextAttempt() {
    Instant wait =
        Set.copyOf(state.getFailedNamesList()).equals(Set.copyOf(settings.names()))
            ? endOfWait(state.getFailedMillis(), state.getNextAttemptMillis())
            : now;
    return due().map(due -> Comparators.max(due, wait));
  }

  boolean isOrdering() {
    return nextAttempt().filter(not(now::isBefore)).isPresent();
  }

  /** Returns the names of the next order. A name that the certificate has is always tried. */
  List<String> names() {
    return settings.names().stream()
        .filter(name -> has(name) || !endOfWait(name).isAfter(now))
        .toList();
  }

  /** Returns the wanted names of the newest certificate that an order lacks. */
  List<String> omitted(List<String> names) {
    return settings.names().stream().filter(this::has).filter(not(names::contains)).toList();
  }

  /** Returns whether a certificate with some of the wanted names is an improvement. */
  boolean isImprovedBy(List<String> names) {
    boolean addsName = omitted(names).isEmpty() && !names.stream().allMatch(this::has);
    // Names that fail in turns must not cause a certificate each time.
    return addsName
        || names.stream().anyMatch(name -> has(name) && !needed(name).isAfter(now))
        || names.stream()
            .anyMatch(name -> certificates.stream().noneMatch(it -> due(it, name).isAfter(now)));
  }

  /** Returns the refusals of the wanted names that need a certificate now. */
  NavigableMap<String, StoredAcmeRefusal> refusals() {
    NavigableMap<String, StoredAcmeRefusal> refusals = new TreeMap<>(state.getRefusalsMap());
    refusals
        .keySet()
        .removeIf(name -> !settings.names().contains(name) || needed(name).isAfter(now));
    return refusals;
  }

  /** Returns the reasons of the {@link #refusals}; empty if there are none. */
  String describeRefusals() {
    Map<String, String> reasons = new TreeMap<>();
    refusals().forEach((name, refusal) -> reasons.put(name, refusal.getError()));
    return describe(reasons);
  }

  /** Returns one text for the reasons of names. */
  static String describe(Map<String, String> reasons) {
    int others = reasons.size() - DESCRIBED_MAX;
    return reasons.entrySet().stream()
        .limit(DESCRIBED_MAX)
        .map(each -> each.getKey() + ": " + each.getValue())
        .collect(joining("; ", "", others > 0 ? "; and " + others + " more names" : ""));
  }
}
