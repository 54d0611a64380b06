package io.mailraft.system.structure.samples.ops;

import io.mailraft.system.structure.samples.testkit.Sink;

/** Sample of an allowed import. */
record ImportsTestkit(Sink sink) {}
