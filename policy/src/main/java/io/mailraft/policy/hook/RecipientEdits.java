package io.mailraft.policy.hook;

import io.mailraft.config.address.MailAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Recipients of a message while a hook changes them. The time of a change does not depend on their
 * number. Thread-safe, because a hook can continue after its timeout.
 */
final class RecipientEdits {
  private final SortedMap<Integer, RecipientAddress> byPosition = new TreeMap<>();

  /** Positions by mailbox, which is the same for two spellings of a domain. */
  private final Map<String, Integer> byMailbox = new HashMap<>();

  /** The recipients in their order; empty after a change, until they are read. */
  private Optional<List<RecipientAddress>> list;

  private int next;

  RecipientEdits(List<RecipientAddress> recipients) {
    this.list = Optional.of(List.copyOf(recipients));
  }

  /** Returns an immutable list of the recipients. */
  synchronized List<RecipientAddress> list() {
    List<RecipientAddress> current = list.orElseGet(() -> List.copyOf(byPosition.values()));
    list = Optional.of(current);
    return current;
  }

  /** Adds a recipient, unless the same mailbox is one already. */
  synchronized void add(RecipientAddress added, int max) {
    index();
    if (byMailbox.containsKey(mailbox(added))) {
      return;
    }
    if (byPosition.size() >= max) {
      throw new IllegalArgumentException("too many recipients: the limit is " + max);
    }
    put(next++, added);
  }

  /**
   * Returns a recipient.
   *
   * @throws IllegalArgumentException if the address is no recipient
   */
  synchronized RecipientAddress get(String address) {
    index();
    return Objects.requireNonNull(byPosition.get(position(address)));
  }

  /** Replaces a recipient, or removes it if the new one is a recipient already. */
  synchronized void replace(String address, RecipientAddress replacement) {
    index();
    int position = position(address);
    remove(position);
    if (!byMailbox.containsKey(mailbox(replacement))) {
      put(position, replacement);
    }
  }

  /**
   * Removes a recipient.
   *
   * @throws IllegalArgumentException if the address is no recipient, or the only one
   */
  synchronized void remove(String address) {
    index();
    int position = position(address);
    if (byPosition.size() == 1) {
      throw new IllegalArgumentException(address + " is the only recipient");
    }
    remove(position);
  }

  /** Fills the maps before the first change. Most hooks make none. */
  private void index() {
    if (next == 0) {
      for (RecipientAddress recipient : list()) {
        put(next++, recipient);
      }
    }
  }

  private int position(String address) {
    Integer position =
        byMailbox.get(MailAddress.of(address).map(MailAddress::mailbox).orElse(address));
    if (position == null) {
      throw new IllegalArgumentException(address + " is not a recipient of the message");
    }
    return position;
  }

  private void put(int position, RecipientAddress recipient) {
    byPosition.put(position, recipient);

    byMailbox.put(mailbox(recipient), position);
    list = Optional.empty();
  }

  private void remove(int position) {
    RecipientAddress removed = Objects.requireNonNull(byPosition.remove(position));

    byMailbox.remove(mailbox(removed));
    list = Optional.empty();
  }

  private static String mailbox(RecipientAddress recipient) {
    return MailAddress.mailbox(recipient.address(), recipient.domain());
  }
}
