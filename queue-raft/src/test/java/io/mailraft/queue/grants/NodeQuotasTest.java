package io.mailraft.queue.grants;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.link.QuotaRequest;
import io.mailraft.api.log.GrantQuota;
import io.mailraft.api.log.QuotaGrant;
import io.mailraft.config.quota.Quota;
import io.mailraft.queue.grants.QuotaCounter.Period;
import io.mailraft.queue.grants.QuotaCounter.Scope;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Requests and shares of a node. */
final class NodeQuotasTest {
  private static final QuotaCounter COUNTER =
      new QuotaCounter(Scope.ACCOUNT, "shop", Quota.Unit.MESSAGES, Period.HOUR);
  private static final long HOUR = 3_600_000;

  private long now = 1;
  private final NodeQuotas nodeQuotas = new NodeQuotas(() -> now, () -> {});

  private QuotaRequest nextRequest() {
    List<QuotaRequest> requests = nodeQuotas.step();
    assertThat(requests).hasSize(1);
    return requests.getFirst();
  }

  private void give(QuotaRequest request, long epoch, long part) {
    decide(request, epoch, part, false);
  }

  private void decide(QuotaRequest request, long epoch, long part, boolean last) {
    nodeQuotas.onDecision(
        GrantQuota.newBuilder()
            .setMillis(HOUR)
            .addGrants(
                QuotaGrant.newBuilder()
                    .setCounter(COUNTER.name())
                    .setNode(1)
                    .setEpoch(epoch)
                    .setRequestNumber(request.getRequestNumber())
                    .setWindowMillis(HOUR)
                    .setPart(part)
                    .setLast(last)
                    .setLimit(100))
            .build(),
        1,
        epoch);
  }

  @Test
  void units_of_an_ended_lease_are_not_returned_under_the_next_one() {
    NodeQuotas.Waiter first = nodeQuotas.take(Map.of(COUNTER, 5L));
    give(nextRequest(), 7, 20);
    QuotaReservation reservation = first.done().join();

    nodeQuotas.reset();
    NodeQuotas.Waiter second = nodeQuotas.take(Map.of(COUNTER, 4L));
    give(nextRequest(), 8, 30);
    second.done().join();

    reservation.giveBack();
    now += Duration.ofSeconds(3).toNanos();
    QuotaRequest idle = nextRequest();
    assertThat(idle.getUsed()).as("of the current lease").isEqualTo(4);
    assertThat(idle.getKeep()).isEqualTo(4);
  }

  @Test
  void a_refusal_applies_only_to_messages_of_at_least_the_refused_size() {
    NodeQuotas.Waiter large = nodeQuotas.take(Map.of(COUNTER, 95L));
    decide(nextRequest(), 7, 0, true);
    assertThat(large.done()).isCompletedExceptionally();
    assertThat(nodeQuotas.take(Map.of(COUNTER, 95L)).done()).isCompletedExceptionally();

    NodeQuotas.Waiter small = nodeQuotas.take(Map.of(COUNTER, 1L));
    assertThat(small.done()).isNotDone();
    give(nextRequest(), 7, 1);
    assertThat(small.done()).isCompleted();
  }
}
