package io.mailraft.system.structure.samples.delivery;

import io.mailraft.system.structure.samples.queue.Shard;

/** Sample of a forbidden import. */
record ImportsQueue(Shard shard) {}
