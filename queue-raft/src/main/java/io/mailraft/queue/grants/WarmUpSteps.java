package io.mailraft.queue.grants;

import io.mailraft.api.stored.StoredWarmUp;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.zone.WarmUp;
import io.mailraft.config.zone.WarmUpKey;
import java.time.LocalDate;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Steps that the warm-ups have reached, as this node has applied them, and the daily limits that
 * follow. Days are those of UTC, and are numbered from the Unix epoch. Immutable.
 *
 * @param stored a source has an entry for {@link WarmUp#OTHER} from its first day, and for a large
 *     receiver from the day after its first mail
 */
public record WarmUpSteps(Map<WarmUpKey, StoredWarmUp> stored) {
  public static final WarmUpSteps NONE = new WarmUpSteps(Map.of());

  public WarmUpSteps {
    stored = Map.copyOf(stored);
  }

  /** Returns the stored state, or else the first one of a warm-up that is first used on a day. */
  public StoredWarmUp state(WarmUpKey key, WarmUp warmUp, long day) {
    return find(key, warmUp).orElseGet(() -> first(key, warmUp, day));
  }

  /** Another start or another kind of schedule begins a new warm-up. */
  private Optional<StoredWarmUp> find(WarmUpKey key, WarmUp warmUp) {
    return Optional.ofNullable(stored.get(key))
        .filter(state -> state.getAutomatic() == warmUp.automatic())
        .filter(state -> state.getStart().equals(start(warmUp)));
  }

  private static String start(WarmUp warmUp) {
    return warmUp.start().map(LocalDate::toString).orElse("");
  }

  private StoredWarmUp first(WarmUpKey key, WarmUp warmUp, long day) {
    long firstDay =
        warmUp
            .start()
            .map(LocalDate::toEpochDay)
            .or(() ->
                find(new WarmUpKey(key.source(), WarmUp.OTHER), warmUp)
                    .map(StoredWarmUp::getFirstDay))
            .orElse(day);
    return StoredWarmUp.newBuilder()
        .setAutomatic(warmUp.automatic())
        .setStart(start(warmUp))
        .setFirstDay(firstDay)
        .setDay(warmUp.automatic() ? Math.max(day, firstDay) : firstDay)
        .build();
  }

  /** Returns the step of a state on a day, from 0. Only a fixed schedule advances by itself. */
  public static int step(StoredWarmUp state, WarmUp warmUp, long day) {
    long days = warmUp.automatic() || state.getHeld() ? 0 : day - state.getDay();
    return Math.clamp(state.getStep() + days, 0, warmUp.steps().size());
  }

  /** Returns the maximum number of sends on a day; 0 before the start, empty after the warm-up. */
  public OptionalInt limit(WarmUpKey key, WarmUp warmUp, long day) {
    if (warmUp.startsAfter(day)) {
      return OptionalInt.of(0);
    }
    StoredWarmUp state = state(key, warmUp, day);
    int step = step(state, warmUp, day);
    if (step == warmUp.steps().size()) {
      return OptionalInt.empty();
    }
    // A backlog leaves in the first seconds of a day, before the decision that can lower the step.
    boolean undecided = warmUp.automatic() && day != state.getDay();
    return OptionalInt.of(warmUp.steps().get(undecided ? Math.max(0, step - 1) : step));
  }

  /**
   * Returns the number of slots of a day. It is 0 for a warm-up that is not in the document: a
   * removed source may be added again on the same day, and its earlier sends then still count.
   */
  public long budget(ClusterDocumentSettings settings, WarmUpKey key, long day) {
    OptionalInt limit =
        settings.warmUp(key.source()).map(one -> limit(key, one, day)).orElse(OptionalInt.of(0));
    return limit.isPresent() ? limit.getAsInt() : SlotSpacing.UNLIMITED;
  }
}
