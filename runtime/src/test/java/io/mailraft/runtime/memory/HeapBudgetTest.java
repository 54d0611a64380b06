package io.mailraft.runtime.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.runtime.memory.HeapReservation.Result;
import org.junit.jupiter.api.Test;

/** Limits of the heap budget, in total and per client. */
class HeapBudgetTest {
  private static final int ALL = 4 * HeapBudget.PIECE_BYTES;

  private final HeapBudget budget = new HeapBudget(ALL);

  @Test
  void a_little_is_free_for_each() {
    for (int i = 0; i < 100; i++) {
      assertThat(budget.share("one").take(HeapBudget.FREE_BYTES)).isEqualTo(Result.TAKEN);
    }
    assertThat(budget.freeBytes()).isEqualTo(ALL);
  }

  @Test
  void i9_what_is_not_there_is_refused_and_comes_back_with_its_holder() {
    HeapReservation first = budget.share("first");
    HeapReservation second = budget.share("second");
    HeapReservation third = budget.share("third");
    assertThat(first.take(HeapBudget.FREE_BYTES + ALL / 2)).isEqualTo(Result.TAKEN);
    assertThat(second.take(HeapBudget.FREE_BYTES + ALL / 2)).isEqualTo(Result.TAKEN);
    assertThat(third.take(HeapBudget.FREE_BYTES)).isEqualTo(Result.TAKEN);
    assertThat(third.take(1)).isEqualTo(Result.NOT_NOW);
    first.close();
    first.close();
    assertThat(budget.freeBytes()).isEqualTo(ALL / 2);
    assertThat(third.take(1)).as("what was refused is not held").isEqualTo(Result.TAKEN);
    assertThat(budget.freeBytes()).isEqualTo(ALL / 2 - HeapBudget.PIECE_BYTES);
    for (int i = 1; i < HeapBudget.PIECE_BYTES; i++) {
      assertThat(third.take(1)).isEqualTo(Result.TAKEN);
    }
    assertThat(budget.freeBytes())
        .as("a piece is used up first")
        .isEqualTo(ALL / 2 - HeapBudget.PIECE_BYTES);
    second.close();
    third.close();
    assertThat(budget.freeBytes()).isEqualTo(ALL);
  }

  @Test
  void a_client_has_half_of_it_whatever_the_number_of_its_shares() {
    HeapReservation one = budget.share("client");
    HeapReservation more = budget.share("client");
    assertThat(one.take(HeapBudget.FREE_BYTES + ALL / 2 + 1)).isEqualTo(Result.NEVER);
    assertThat(one.take(HeapBudget.FREE_BYTES + ALL / 2)).isEqualTo(Result.TAKEN);
    assertThat(more.take(HeapBudget.FREE_BYTES + 1)).isEqualTo(Result.NOT_NOW);
    assertThat(budget.share("other").take(HeapBudget.FREE_BYTES + 1)).isEqualTo(Result.TAKEN);
    one.close();
    assertThat(more.take(HeapBudget.FREE_BYTES + 1)).isEqualTo(Result.TAKEN);
  }
}
