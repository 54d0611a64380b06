package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.HttpCalls;
import io.mailraft.system.cluster.HttpCalls.Answer;
import io.mailraft.system.cluster.HttpCalls.Count;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A disk with less free space than {@code queue.minFreeBytes}. */
@InTier(Tier.CLUSTER)
class FullDiskHttpTest {
  private static final long TIB = 1L << 40;

  @Test
  void http_submissions_get_503_while_the_disk_is_almost_full() throws Exception {
    LocalCluster.Options options =
        LocalCluster.Options.of(1, 1).withSettings("queue: { minFreeBytes: 1TiB }\n");
    try (LocalCluster cluster = LocalCluster.create(options)) {
      assumeTrue(
          Files.getFileStore(cluster.directory()).getUsableSpace() < TIB,
          "the disk has more than 1 TiB of free space");
      NodeProcess node = cluster.node("n1");
      node.start();
      node.awaitReadyLine(ClusterRun.TIMEOUT);
      try (HttpCalls calls = new HttpCalls(node)) {
        String mail = "From: a@a.example\r\nTo: r@b.example\r\n\r\n";
        String large = mail + ("x".repeat(70) + "\r\n").repeat(3 << 20 >> 6);
        for (Answer refused :
            List.of(
                calls.send("{'from': 'a@a.example', 'to': 'r@b.example', 'text': 'x'}"),
                calls.send(
                    "{'from': 'a@a.example', 'to': 'r@b.example', 'text': '"
                        + "x".repeat(3 << 20)
                        + "'}"),
                post(calls, mail + "x\r\n"),
                post(calls, large))) {
          assertThat(refused.status()).as("%s", refused).isEqualTo(503);
          assertThat(refused.text("code")).as("%s", refused).isEqualTo("DiskFull");
          assertThat(refused.retryAfter()).isEqualTo("60");
        }
        assertThat(calls.count("zone/default")).isEqualTo(new Count(0, 0));
        assertThat(calls.get("/healthz").status()).isEqualTo(200);
        assertThat(calls.get("/readyz").status()).isEqualTo(503);
      }
    }
  }

  private static Answer post(HttpCalls calls, String mail) throws Exception {
    return calls.post("/send-raw", HttpCalls.MAIL, mail.getBytes(StandardCharsets.US_ASCII));
  }
}
