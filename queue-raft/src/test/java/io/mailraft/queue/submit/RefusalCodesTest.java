package io.mailraft.queue.submit;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.link.Refused;
import io.mailraft.queue.model.QueueException;
import io.mailraft.replication.raft.ApplyResult;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RefusalCodesTest {
  @ParameterizedTest
  @CsvSource({
    "INVALID, INVALID",
    "KEY_USED, KEY_USED",
    "CHUNKS_GONE, COLLECTED",
    "BUSY, BUSY",
    "UNRECOGNIZED, BUSY"
  })
  void the_code_decides_whatever_the_text_says(
      Refused.Reason code, QueueException.Reason expected) {
    assertThat(ReplicatedUpload.rejection(new ApplyResult.Refused(1, code, "reworded")).reason())
        .isEqualTo(expected);
  }
}
