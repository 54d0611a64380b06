/** One replica of a Raft group: proposals, apply, its database and snapshots. */
@NullMarked
package io.mailraft.replication.raft.group;

import org.jspecify.annotations.NullMarked;
