package io.mailraft.system.structure.samples.queue;

/** Sample of the class that only the wiring may use. */
public final class Queue {}
