package io.mailraft.system.structure.samples.ops;

import io.mailraft.system.structure.samples.testkit.Sink;

/** Sample of a forbidden import. */
record ImportsTestkit(Sink sink) {}
