package io.mailraft.runtime.memory;

/** Memory that one message or request has reserved from a {@link HeapBudget}, until closed. */
public final class HeapReservation implements AutoCloseable {
  private final HeapBudget budget;
  private final String client;
  private final boolean spare;
  private long held;
  private int pieces;

  /** Result of a reservation. */
  public enum Result {
    /** The memory is reserved. */
    TAKEN,
    /** The budget, or the part of the client, is used up at the moment. */
    NOT_NOW,
    /** The total is more than a client can ever reserve. */
    NEVER
  }

  HeapReservation(HeapBudget budget, String client, boolean spare) {
    this.spare = spare;
    this.budget = budget;
    this.client = client;
  }

  /** Reserves additional bytes. If this fails, the reservation is unchanged. */
  public Result take(long bytes) {
    long wanted = held + bytes;
    long reservedBytes = Math.max(0, wanted - HeapBudget.FREE_BYTES);
    int piecesNeeded = Math.toIntExact(Math.ceilDiv(reservedBytes, HeapBudget.PIECE_BYTES));
    if (piecesNeeded > pieces) {
      if (!budget.mayHold(piecesNeeded)) {
        return Result.NEVER;
      }
      if (!budget.take(client, piecesNeeded - pieces, spare)) {
        return Result.NOT_NOW;
      }
      pieces = piecesNeeded;
    }
    held = wanted;
    return Result.TAKEN;
  }

  /** Releases the memory. The reservation is then empty and can be used again. */
  @Override
  public void close() {
    if (pieces > 0) {
      budget.giveBack(client, pieces);
    }
    pieces = 0;
    held = 0;
  }
}
