package io.mailraft.system.structure.samples.cycle;

/** Sample of a class cycle. */
final class Second {
  First other() {
    return new First();
  }
}
