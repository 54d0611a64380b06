package io.mailraft.replication.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.replication.TestTimeout;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.AbstractEventListener;
import org.rocksdb.FlushJobInfo;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;

class RocksMemoryTest {
  /** The control group and four shards. */
  private static final int DATABASES = 5;

  @TempDir Path directory;

  /** Holds the thread of each flush, as a slow disk does. */
  private static final class SlowDisk extends AbstractEventListener {
    private final CountDownLatch begun = new CountDownLatch(DATABASES);
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();

    SlowDisk() {
      super(EnabledEventCallback.ON_FLUSH_BEGIN);
    }

    @Override
    public void onFlushBegin(RocksDB database, FlushJobInfo job) {
      begun.countDown();
      var _ = released.join();
    }
  }

  @Test
  void i14_a_flush_does_not_wait_for_those_of_other_databases() throws Exception {
    List<RocksDB> databases = new ArrayList<>();
    try (RocksMemory memory = new RocksMemory(RocksMemory.BYTES_MIN);
        SlowDisk disk = new SlowDisk();
        Options options = new Options();
        FlushOptions inBackground = new FlushOptions()) {
      options.setCreateIfMissing(true);
      options.setWriteBufferManager(memory.buffers());
      options.setListeners(List.of(disk));
      inBackground.setWaitForFlush(false);
      try {
        for (int i = 0; i < DATABASES; i++) {
          RocksDB database = RocksDB.open(options, directory.resolve("db" + i).toString());
          databases.add(database);
          database.put(new byte[1], new byte[1]);
          database.flush(inBackground);
        }
        assertThat(disk.begun.await(TestTimeout.MAX.toMillis(), TimeUnit.MILLISECONDS))
            .as("all flushes have begun")
            .isTrue();
      } finally {
        disk.released.complete(true);
        databases.forEach(RocksDB::close);
      }
    }
  }
}
