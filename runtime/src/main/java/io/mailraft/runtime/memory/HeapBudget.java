package io.mailraft.runtime.memory;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Memory budget for all messages and requests that are being received. One client can use at most
 * half of the budget. A client is an account, or a network without an account.
 */
public final class HeapBudget {
  /** Bytes that each message or request can use without a reservation. Usual mail needs no more. */
  public static final int FREE_BYTES = 16 << 10;

  /** Unit of reservations, in bytes. */
  static final int PIECE_BYTES = 16 << 10;

  private final int piecesPerClientMax;
  private final Map<String, Integer> piecesByClient = new HashMap<>();
  private final Optional<HeapShare> share;
  private int freePieces;

  /** Creates the budget of a share of clients. */
  public HeapBudget(HeapShare share) {
    this(share.limit(), Optional.of(share));
  }

  /** Creates a budget for memory that is counted elsewhere, or that clients cannot take. */
  public HeapBudget(long bytes) {
    this(bytes, Optional.empty());
  }

  /** Creates a budget that counts in a share of clients, if there is one. */
  public HeapBudget(long bytes, Optional<HeapShare> share) {
    this.share = share;
    this.freePieces = (int) Math.min(Integer.MAX_VALUE, bytes / PIECE_BYTES);
    this.piecesPerClientMax = Math.ceilDiv(freePieces, 2);
  }

  /**
   * Returns a new, empty reservation.
   *
   * @param client account or network that the reservation counts for
   */
  public HeapReservation share(String client) {
    return new HeapReservation(this, client, false);
  }

  /**
   * Returns a new, empty reservation for a client that may be a stranger. It leaves half of the
   * budget free, and the client can use half of the rest.
   */
  public HeapReservation spareShare(String client) {
    return new HeapReservation(this, client, true);
  }

  /** Returns whether a client can ever reserve this number of pieces. */
  boolean mayHold(int pieces) {
    return pieces <= piecesPerClientMax;
  }

  synchronized boolean take(String client, int count, boolean spare) {
    int before = piecesByClient.getOrDefault(client, 0);
    int keptFree = spare ? piecesPerClientMax : 0;
    int clientMax = spare ? piecesPerClientMax / 2 : piecesPerClientMax;
    boolean fits = count <= freePieces - keptFree && before + count <= clientMax;
    long bytes = (long) count * PIECE_BYTES;
    if (!share.map(heap -> heap.admits(fits && heap.tryReserveExtra(bytes))).orElse(fits)) {
      return false;
    }
    freePieces -= count;
    piecesByClient.put(client, before + count);
    return true;
  }

  synchronized void giveBack(String client, int count) {
    share.ifPresent(heap -> heap.release((long) count * PIECE_BYTES));
    freePieces += count;
    piecesByClient.computeIfPresent(client, (_, held) -> held == count ? null : held - count);
  }

  /** Returns the unreserved bytes. */
  public synchronized long freeBytes() {
    return (long) freePieces * PIECE_BYTES;
  }
}
