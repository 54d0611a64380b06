package io.mailraft.queue.shard;

import io.mailraft.api.log.DeliveryRef;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.AuxCounters;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Applies the three entries that store, claim and complete messages. The counter {@code messages}
 * is the number of messages that one apply thread can process per second, without the Raft log.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.Throughput)
@OutputTimeUnit(TimeUnit.SECONDS)
public class ApplyBenchmark {

  /** Number of messages in each entry. */
  @Param({"1", "8", "64"})
  private int batch;

  @Param({"2048", "20480"})
  private int size;

  private ShardOnDisk shard;

  /** Counter that JMH divides by the time. */
  @AuxCounters
  @State(Scope.Thread)
  public static class Counted {
    /** Number of delivered messages. */
    public long messages;
  }

  /** Opens the database. */
  @Setup(Level.Iteration)
  public void open() throws IOException {
    shard = new ShardOnDisk(size, 1, 1);
    shard.setDemand(batch);
  }

  /** Removes the database. */
  @TearDown(Level.Iteration)
  public void close() throws IOException {
    shard.close();
  }

  @Benchmark
  public void storedClaimedDelivered(Counted counted) {
    shard.apply(shard.messages(batch));
    int left = batch;
    while (left > 0) {
      List<DeliveryRef> claimed = shard.claim();
      if (claimed.isEmpty()) {
        throw new IllegalStateException(left + " messages are not claimed");
      }
      shard.deliver(claimed);
      left -= claimed.size();
    }
    counted.messages += batch;
  }
}
