package io.mailraft.policy.suppression;

import java.util.concurrent.atomic.AtomicLongArray;

/** Bloom filter of strings: a small set that can report strings which it does not contain. */
final class BloomFilter {
  private static final int BITS_PER_STRING = 10;
  private static final int HASHES = 6;

  private final AtomicLongArray words;
  private final long bits;

  /**
   * @param capacity number of strings with which about 1 % of other strings are reported, too
   */
  BloomFilter(int capacity) {
    this.words = new AtomicLongArray(Math.ceilDiv(capacity * BITS_PER_STRING, Long.SIZE));
    this.bits = (long) words.length() * Long.SIZE;
  }

  void add(String text) {
    long hash = hash(text);
    for (int i = 0; i < HASHES; i++) {
      long bit = bit(hash, i);
      words.accumulateAndGet((int) (bit / Long.SIZE), 1L << bit, (word, mask) -> word | mask);
    }
  }

  /** Returns false if the string was never added. */
  boolean mayContain(String text) {
    long hash = hash(text);
    for (int i = 0; i < HASHES; i++) {
      long bit = bit(hash, i);
      if ((words.get((int) (bit / Long.SIZE)) & 1L << bit) == 0) {
        return false;
      }
    }
    return true;
  }

  private long bit(long hash, int number) {
    return Math.floorMod(hash + number * (hash >>> 32 | 1), bits);
  }

  /** Spreads the hash of the string over 64 bits (finalizer of SplitMix64). */
  private static long hash(String text) {
    long hash = text.hashCode() * 0x9e3779b97f4a7c15L;
    hash = (hash ^ hash >>> 30) * 0xbf58476d1ce4e5b9L;
    hash = (hash ^ hash >>> 27) * 0x94d049bb133111ebL;
    return hash ^ hash >>> 31;
  }
}
