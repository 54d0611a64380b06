package io.mailraft.system.structure.samples.node;

import io.mailraft.system.structure.samples.ops.Console;

/** Sample of a forbidden import. */
record ImportsOps(Console console) {}
