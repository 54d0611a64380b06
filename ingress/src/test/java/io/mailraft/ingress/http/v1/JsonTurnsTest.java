package io.mailraft.ingress.http.v1;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.http.json.JsonReader;
import io.mailraft.ingress.compose.MessageDraft;
import io.mailraft.ingress.compose.MessageDraftReader;
import io.mailraft.mail.address.AddressLimit;
import io.mailraft.mail.spool.Spool;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.runtime.memory.HeapBudget;
import io.mailraft.runtime.memory.HeapReservation;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import jdk.management.VirtualThreadSchedulerMXBean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Expensive JSON messages let other virtual threads run. */
class JsonTurnsTest {
  private static final int RUNS_MAX = 20;

  @TempDir Path directory;

  @Test
  void i13_many_addresses_do_not_keep_a_carrier() throws Exception {
    String list = ("a@" + "é.".repeat(30) + "example,").repeat(30);
    assertOthersRun(() -> () -> read("'bcc':[" + ("'" + list + "',").repeat(100) + "null]"));
  }

  @Test
  void i13_many_values_do_not_keep_a_carrier() throws Exception {
    assertOthersRun(() -> () -> read("'headers':{'a':[" + "'',".repeat(100_000) + "'']}"));
  }

  @Test
  void i13_header_fields_of_parts_do_not_keep_a_carrier() throws Exception {
    String values = ("'" + "é😀".repeat(600) + "',").repeat(60);
    assertOthersRun(() -> {
      MessageDraft draft = read("'attachments':{'headers':{'a':[" + values + "'']}}");
      draft.check();
      return () -> {
        draft.writeTo(OutputStream.nullOutputStream());
        return draft;
      };
    });
  }

  @Test
  void i13_spooled_content_does_not_keep_a_carrier() throws Exception {
    try (SpoolFile file = new Spool(directory, 0, 1 << 20).begin()) {
      file.write(new byte[32 << 20], 0, 32 << 20);
      assertOthersRun(
          () -> () -> file.read(0, file.size()).transferTo(OutputStream.nullOutputStream()));
    }
  }

  private MessageDraft read(String fields) throws IOException {
    byte[] json = ("{'from':'a@example.com'," + fields + "}").replace('\'', '"').getBytes(UTF_8);
    try (HeapReservation heap = new HeapBudget(1L << 40).share("test");
        SpoolFile file = new Spool(directory, 0, 1 << 20).begin();
        JsonReader reader = new JsonReader(new ByteArrayInputStream(json), file, heap, 64 << 20)) {
      return MessageDraftReader.read(reader, AddressLimit.of(1, heap));
    }
  }

  /** Repeats some work on each carrier, and checks that another thread runs meanwhile. */
  private static void assertOthersRun(Callable<Callable<?>> preparation) throws Exception {
    int carriers =
        ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class).getParallelism();
    List<Callable<?>> works = new ArrayList<>();
    for (int i = 0; i < carriers; i++) {
      works.add(preparation.call());
      works.getLast().call(); // Loads the classes, which can let a thread wait.
    }
    CountDownLatch started = new CountDownLatch(carriers);
    AtomicBoolean otherRan = new AtomicBoolean();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<Boolean>> results = new ArrayList<>();
      for (Callable<?> work : works) {
        results.add(
            threads.submit(() -> {
              started.countDown();
              for (int run = 0; run < RUNS_MAX && !otherRan.get(); run++) {
                work.call();
              }
              return otherRan.get();
            }));
      }
      started.await();
      threads.execute(() -> otherRan.set(true));
      for (Future<Boolean> result : results) {
        assertThat(result.get()).as("another thread has run").isTrue();
      }
    }
  }
}
