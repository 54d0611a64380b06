package io.mailraft.runtime.memory;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.mailraft.runtime.limit.KeyedPermits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HeapShareTest {
  private static final long HEAP = 512 << 20;

  private static double heaps(HeapShare.Kind kind) {
    return Stream.of(HeapShare.values())
        .filter(share -> share.kind == kind)
        .mapToDouble(share -> (double) share.limit(HEAP) / HEAP)
        .sum();
  }

  @Test
  void i9_the_plan_promises_no_more_than_its_page_says() {
    assertThat(heaps(HeapShare.Kind.PARENT)).isEqualTo(0.5);
    assertThat(heaps(HeapShare.Kind.REPLICATION) + heaps(HeapShare.Kind.DELIVERY))
        .isBetween(1.9, 2.1);
  }

  @Test
  void the_page_has_the_size_of_each_share() throws IOException {
    String page = Files.readString(Path.of("../docs/reference/memory.md"));
    for (HeapShare share : HeapShare.values()) {
      String start = "| `" + share.name().toLowerCase(Locale.ROOT) + "`";
      List<String> row =
          Splitter.on(" | ")
              .splitToList(
                  page.lines().filter(line -> line.startsWith(start)).findFirst().orElseThrow());
      assertThat(row.subList(2, 5))
          .as(start)
          .containsExactly(
              "1/" + HEAP / share.limit(HEAP),
              mib(share.limit(0)),
              mib(share.limit(Long.MAX_VALUE)));
    }
  }

  private static String mib(long bytes) {
    return bytes == 0 || bytes >= 1L << 40 ? "-" : String.valueOf(bytes >> 20);
  }

  @Test
  void i13_all_clients_together_get_half_of_the_heap_and_usual_mail_gets_the_last_part() {
    long piece = HeapShare.heapBytes() / 128;
    List<Runnable> releases = new ArrayList<>();
    for (HeapShare share :
        List.of(
            HeapShare.SUBMISSIONS, HeapShare.BATCH_TEMPLATES, HeapShare.UPLOADS, HeapShare.SPOOL)) {
      HeapBudget budget = new HeapBudget(share);
      for (int client = 0; client < 128; client++) {
        HeapReservation reservation = budget.share("client " + client);
        reservation.take(piece);
        releases.add(reservation::close);
      }
    }
    assertThat(HeapShare.CLIENTS.used()).isBetween(46 * piece, 50 * piece);

    HeapReservation report = new HeapBudget(HeapShare.REPORTS).share("other");
    assertThat(report.take(piece / 4)).isEqualTo(HeapReservation.Result.TAKEN);
    report.close();

    KeyedPermits connections = new KeyedPermits(1000, HeapShare.HTTP_CONNECTIONS, piece);
    for (int client = 0; client < 128; client++) {
      connections.acquire("client " + client).ifPresent(permit -> releases.add(permit::release));
    }
    assertThat(HeapShare.CLIENTS.used()).isBetween(63 * piece, 64 * piece);
    assertThat(HeapShare.HTTP_CONNECTIONS.refusals()).isGreaterThan(100);

    KeyedPermits healthChecks = new KeyedPermits(1000, HeapShare.HTTP_CONNECTIONS, piece);
    releases.add(healthChecks.acquire("probe").orElseThrow()::release);

    releases.forEach(Runnable::run);
    assertThat(HeapShare.CLIENTS.used()).isZero();
  }
}
