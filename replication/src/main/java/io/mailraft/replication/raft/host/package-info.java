/** Ratis server with all groups of a node: start, maintenance and recovery. */
@NullMarked
package io.mailraft.replication.raft.host;

import org.jspecify.annotations.NullMarked;
