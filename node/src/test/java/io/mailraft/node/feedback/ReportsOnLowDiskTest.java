package io.mailraft.node.feedback;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The listener for reports of a node whose disk will soon be full. */
@InTier(Tier.CLUSTER)
class ReportsOnLowDiskTest {
  @Test
  void i13_strangers_cannot_use_the_last_disk_space(@TempDir Path directory) throws Exception {
    FileStore store = Files.getFileStore(directory);
    long roomBytes = Math.min(store.getTotalSpace() / 20, 2L << 30);
    String settings =
        """
        reportListener: { $LISTEN }
        queue: { minFreeBytes: %d }
        reports: { domain: bounces.example.com, postmaster: postmaster@example.com }
        """
            .formatted(Math.max(1 << 20, store.getUsableSpace() - roomBytes));
    try (TestNode node = TestNode.in(directory).start(settings)) {
      String header = "From: a@example.net";
      assertThat(node.smtp().send("a@example.net", "b@example.org", header).code()).isEqualTo(250);
      assertThat(node.reports().send("", "postmaster@bounces.example.com", header).code())
          .isEqualTo(452);

      String returnPath = node.inbox().awaitTo("b@example.org").mailFrom();
      String large = header + "\r\n\r\n" + "Much text\r\n".repeat(20_000);
      assertThat(node.reports().send("", returnPath, large).code()).isEqualTo(452);
      assertThat(node.reports().send("", returnPath, header).code())
          .as("small mail about a known delivery")
          .isEqualTo(250);
    }
  }
}
