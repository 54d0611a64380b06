package io.mailraft.system.structure.samples.ops;

/** Sample of an imported class. */
public record Console(String name) {}
