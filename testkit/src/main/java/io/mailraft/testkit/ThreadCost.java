package io.mailraft.testkit;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.Callable;

/**
 * Resources that a computation has used on its thread. Other load on the machine does not count.
 *
 * @param cpuTime processor time
 * @param allocatedBytes heap that was allocated, including garbage
 */
public record ThreadCost(Duration cpuTime, long allocatedBytes) {
  /** Runs a computation on the current thread, which must be a platform thread. */
  public static ThreadCost of(Callable<?> computation) throws Exception {
    ThreadMXBean thread = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
    long nanos = thread.getCurrentThreadCpuTime();
    long bytes = thread.getCurrentThreadAllocatedBytes();
    computation.call();
    return new ThreadCost(
        Duration.ofNanos(thread.getCurrentThreadCpuTime() - nanos),
        thread.getCurrentThreadAllocatedBytes() - bytes);
  }
}
