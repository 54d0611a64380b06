package io.mailraft.system.structure.samples.queue;

/** Sample of an imported class. */
public record Shard(int number) {}
