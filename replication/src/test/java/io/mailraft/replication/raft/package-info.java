/** Tests of the Raft groups. */
@NullMarked
package io.mailraft.replication.raft;

import org.jspecify.annotations.NullMarked;
