package io.mailraft.system.structure.samples.node;

import io.mailraft.system.structure.samples.queue.Shard;

/** Sample of an allowed import. */
record ImportsQueue(Shard shard) {}
