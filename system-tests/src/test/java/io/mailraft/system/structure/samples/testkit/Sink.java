package io.mailraft.system.structure.samples.testkit;

/** Sample of an imported class. */
public record Sink(int port) {}
