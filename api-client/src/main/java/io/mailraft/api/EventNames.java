package io.mailraft.api;

import io.mailraft.api.log.ClusterEventKind;
import io.mailraft.api.stored.EventKind;
import io.mailraft.api.stored.StoredEvent;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Names of event types in the API and in the cluster document, such as {@code bounced} and {@code
 * quota-exceeded}. They are the names of the constants in lower case, with hyphens.
 */
public final class EventNames {
  private static final String PREFIX = "EVENT_";
  private static final String UNKNOWN = "unknown";

  /** Names of all types that this version knows. */
  public static final List<String> ALL =
      Stream.concat(
              Arrays.stream(EventKind.values())
                  .filter(kind -> kind != EventKind.EVENT_CLUSTER)
                  .map(EventNames::of),
              Arrays.stream(ClusterEventKind.values()).map(EventNames::of))
          .filter(name -> !name.equals(UNKNOWN))
          .distinct()
          .toList();

  private EventNames() {}

  /** Returns the name of an event's type. */
  public static String of(StoredEvent event) {
    return event.getKind() == EventKind.EVENT_CLUSTER
        ? of(event.getCluster().getKind())
        : of(event.getKind());
  }

  private static String of(EventKind kind) {
    return kind == EventKind.UNRECOGNIZED || kind == EventKind.EVENT_KIND_UNSPECIFIED
        ? UNKNOWN
        : lowerCase(kind.name().substring(PREFIX.length()));
  }

  private static String of(ClusterEventKind kind) {
    if (kind == ClusterEventKind.LATE_UNSUBSCRIBE) {
      return of(EventKind.EVENT_UNSUBSCRIBED);
    }
    if (kind == ClusterEventKind.LATE_COMPLAINT) {
      return of(EventKind.EVENT_COMPLAINED);
    }
    return kind == ClusterEventKind.UNRECOGNIZED
            || kind == ClusterEventKind.CLUSTER_EVENT_KIND_UNSPECIFIED
        ? UNKNOWN
        : lowerCase(kind.name());
  }

  private static String lowerCase(String constant) {
    return constant.toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
