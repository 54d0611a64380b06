package io.mailraft.mail.address;

import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.runtime.task.Turn;
import java.util.Optional;

/**
 * Limit of the addresses in the header and the envelope of a message. The limit bounds memory,
 * because a {@link Mailbox} is much larger than its text. The number of recipients is checked
 * later, after duplicates are removed.
 */
public final class AddressLimit {
  /**
   * Recipients that are always parsed, even if the listener allows fewer, because some can be
   * duplicates.
   */
  private static final int RECIPIENTS_MIN = 10_000;

  /** Addresses in From, Sender and Reply-To. */
  private static final int OTHER_ADDRESSES = 1_000;

  /** Heap for each address and the objects that are made from it, in bytes. */
  private static final int HEAP_PER_ADDRESS = 512;

  private final int max;
  private final Optional<HeapReservation> heap;
  private final Turn turn = new Turn();
  private int count;

  private AddressLimit(int maxRecipients, Optional<HeapReservation> heap) {
    this.max = 2 * Math.max(RECIPIENTS_MIN, maxRecipients) + OTHER_ADDRESSES;
    this.heap = heap;
  }

  /**
   * Returns the limit of one message.
   *
   * @param heap heap reservation for its addresses
   */
  public static AddressLimit of(int maxRecipients, HeapReservation heap) {
    return new AddressLimit(maxRecipients, Optional.of(heap));
  }

  /** Returns the limit of a list that is parsed but not kept, without a heap reservation. */
  public static AddressLimit unreserved() {
    return new AddressLimit(RECIPIENTS_MIN, Optional.empty());
  }

  /**
   * Counts a mailbox or group. Lets other threads run during a long list.
   *
   * @param path source of the address, for the error message
   * @throws InputException if the limit is reached or no heap is available
   */
  public void count(String path) throws InputException {
    turn.spend(HEAP_PER_ADDRESS);
    if (++count > max) {
      throw new InputException(
          Fault.TOO_MANY_RECIPIENTS, path + ": the message has more than " + max + " addresses");
    }
    if (heap.isPresent()) {
      InputException.take(heap.get(), HEAP_PER_ADDRESS, () -> path);
    }
  }
}
