package io.mailraft.admin.domain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.admin.domain.check.BlockedCheck;
import io.mailraft.api.admin.CheckDomainRequest;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class CheckRpcTest {
  private static final int CHECKS_MAX = 8;

  @Test
  void i13_only_a_few_checks_run_at_the_same_time() throws Exception {
    CountDownLatch running = new CountDownLatch(CHECKS_MAX);
    Semaphore answers = new Semaphore(0);
    CheckRpc rpc =
        new CheckRpc(
            BlockedCheck.by(() -> {
              if (Thread.currentThread().isVirtual()) {
                running.countDown();
                answers.acquireUninterruptibly();
              }
            })
                ::check);
    CheckDomainRequest request = CheckDomainRequest.newBuilder().setDomain("example.com").build();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      try {
        for (int i = 0; i < CHECKS_MAX; i++) {
          var _ = threads.submit(() -> rpc.handle(request));
        }
        running.await();
        assertThatThrownBy(() -> rpc.handle(request)).hasMessageContaining("RESOURCE_EXHAUSTED");
      } finally {
        answers.release(CHECKS_MAX);
      }
    }
    assertThat(rpc.handle(request).getFailed()).isTrue();
  }
}
