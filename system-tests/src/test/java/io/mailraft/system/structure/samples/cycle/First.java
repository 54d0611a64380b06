package io.mailraft.system.structure.samples.cycle;

/** Sample of a class cycle. */
final class First {
  Second other() {
    return new Second();
  }
}
