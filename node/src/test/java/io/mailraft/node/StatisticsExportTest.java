package io.mailraft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.AddSampleStatisticsRequest;
import io.mailraft.api.admin.DeliveryStatistics;
import io.mailraft.api.admin.GetStatisticsRequest;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.SampleStatistics;
import io.mailraft.api.admin.StatisticsGrpc;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The statistics as CSV, in the admin API and below {@code /v1}. */
@InTier(Tier.CLUSTER)
class StatisticsExportTest {
  private static final int ACCOUNTS = 5_100;

  @TempDir private Path directory;

  private static SampleStatistics sample(int account) {
    return SampleStatistics.newBuilder()
        .setTimeMillis(Instant.now().minus(Duration.ofDays(1 + account % 5)).toEpochMilli())
        .setAccount("a" + account + ":1")
        .setSum(DeliveryStatistics.newBuilder().setAccepted(1 + account % 7))
        .build();
  }

  private static List<String> names(String csv) {
    return csv.lines().skip(1).map(line -> line.substring(0, line.indexOf(','))).sorted().toList();
  }

  @Test
  void an_export_without_a_limit_has_each_account_once() throws Exception {
    try (TestNode node = TestNode.in(directory).start()) {
      var _ =
          node.admin()
              .call(
                  StatisticsGrpc.getAddSampleStatisticsMethod(),
                  AddSampleStatisticsRequest.newBuilder()
                      .addAllSamples(
                          IntStream.range(0, ACCOUNTS)
                              .mapToObj(StatisticsExportTest::sample)
                              .toList())
                      .build(),
                  TestNode.TIMEOUT);
      List<String> all = IntStream.range(0, ACCOUNTS).mapToObj(i -> "a" + i).sorted().toList();

      for (String step : List.of("", "day")) {
        GetStatisticsRequest request =
            GetStatisticsRequest.newBuilder().setBy("account").setStep(step).build();
        String csv =
            node.admin()
                .call(StatisticsGrpc.getExportStatisticsMethod(), request, TestNode.TIMEOUT)
                .getCsv();
        assertThat(names(csv)).hasSize(ACCOUNTS).isEqualTo(all);
      }
      var _ = node.setAccount(TestNode.account("office").addRoles(Role.READ));
      HttpResponse<String> response = node.http().as("office").get("/v1/statistics.csv?by=account");
      assertThat(response.statusCode()).as("%.300s", response.body()).isEqualTo(200);
      assertThat(names(response.body())).isEqualTo(all);
      assertThat(
              names(node.http().as("office").get("/v1/statistics.csv?by=account&limit=2").body()))
          .hasSize(3)
          .contains("(other)");
    }
  }
}
