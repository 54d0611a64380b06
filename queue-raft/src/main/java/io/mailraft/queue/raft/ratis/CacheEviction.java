package io.mailraft.queue.raft.ratis;

import java.lang.reflect.Field;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.util.AwaitToRun;

/**
 * Thread of Ratis that evicts entries from the cache of a log. It needs the write lock of the log.
 * Ratis holds this lock while it closes the log and waits for the end of the thread. So the close
 * can hang forever if a new segment has just woken the thread.
 */
public final class CacheEviction {
  private CacheEviction() {}

  /** Ends the thread, if it runs. Call this before a started replica is closed. */
  public static void stop(RaftServer.Division replica) {
    try {
      Field eviction = SegmentedRaftLog.class.getDeclaredField("cacheEviction");
      eviction.setAccessible(true);
      ((AwaitToRun) eviction.get(replica.getRaftLog())).close();
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this version of Ratis is not supported", e);
    }
  }
}
