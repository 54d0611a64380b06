package io.mailraft.queue.shard;

import java.util.Arrays;

/**
 * Size of the history that each account can keep, by max-min fairness: small accounts keep all, and
 * the large ones get equal parts of the rest.
 *
 * @param bytes size of the share; the largest number if the history is within its limit
 * @param fraction the share as a part of the limit, 0 to 1
 */
record FairShare(long bytes, double fraction) {
  /**
   * @param sizes bytes of each account
   * @param totalBytes their sum and the event stream, which counts for the accounts in proportion
   */
  static FairShare of(long[] sizes, long totalBytes, long bytesMax) {
    if (totalBytes > bytesMax) {
      long[] sorted = Arrays.stream(sizes).sorted().toArray();
      long limit = (long) ((double) bytesMax / totalBytes * Arrays.stream(sorted).sum());
      long left = limit;
      for (int i = 0; i < sorted.length; i++) {
        long share = left / (sorted.length - i);
        if (sorted[i] > share) {
          return new FairShare(share, (double) share / Math.max(1, limit));
        }
        left -= sorted[i];
      }
    }
    return new FairShare(Long.MAX_VALUE, 1);
  }
}
