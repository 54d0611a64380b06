package io.mailraft.ingress.http.connection;

import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;

/**
 * Limit of connections or responses, which clients can keep for a long time. A client can take as
 * many places as are left free. If none is free, a client with few places gets the oldest one of
 * the client that has the most.
 */
final class Places {
  /** A client with this number of places displaces no others. */
  private static final int FEW = 8;

  private final int max;
  private final Map<String, SequencedSet<Place>> byClient = new HashMap<>();

  /** Includes displaced places until they are released. */
  private int used;

  /** Place of a client. */
  final class Place {
    private final String client;
    private final Runnable displace;

    private Place(String client, Runnable displace) {
      this.client = client;
      this.displace = displace;
    }

    /** Frees the place. Must be called once, also after it was displaced. */
    void release() {
      synchronized (Places.this) {
        used--;
        forget(this);
      }
    }
  }

  /**
   * @param max limit for all clients together
   */
  Places(int max) {
    this.max = max;
  }

  /**
   * Takes a place; empty if the client gets none.
   *
   * @param displace ends the use of the place; must not block
   */
  synchronized Optional<Place> take(String client, Runnable displace) {
    int own = byClient.containsKey(client) ? byClient.get(client).size() : 0;
    int free = max - used;
    if ((free < 1 || own >= Math.max(1, free - 1)) && !displaceFor(own)) {
      return Optional.empty();
    }
    Place place = new Place(client, displace);
    byClient.computeIfAbsent(client, _ -> new LinkedHashSet<>()).add(place);
    used++;
    return Optional.of(place);
  }

  private boolean displaceFor(int own) {
    if (own >= FEW || used > max + max / FEW) {
      return false;
    }
    Optional<Place> oldest =
        byClient.values().stream()
            .max(Comparator.comparingInt(SequencedSet::size))
            .filter(places -> places.size() > own + 1)
            .map(SequencedSet::getFirst);
    oldest.ifPresent(this::forget);
    oldest.ifPresent(place -> place.displace.run());
    return oldest.isPresent();
  }

  private void forget(Place place) {
    SequencedSet<Place> places = byClient.get(place.client);
    if (places != null && places.remove(place) && places.isEmpty()) {
      byClient.remove(place.client);
    }
  }
}
