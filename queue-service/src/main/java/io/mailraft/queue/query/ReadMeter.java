package io.mailraft.queue.query;

/** Lets the reads of one request wait, so that they leave heap and processors to others (I13). */
public interface ReadMeter {
  /** Meter that never waits. */
  ReadMeter NONE =
      new ReadMeter() {
        @Override
        public boolean count(long bytes) {
          return false;
        }

        @Override
        public void await() {}
      };

  /** Counts data that is read. Returns whether {@link #await} must precede further reads. */
  boolean count(long bytes);

  /** Waits until the request may read on. The caller holds no lock of a database. */
  void await();
}
