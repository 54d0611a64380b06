/** Members of the cluster, the placement of replicas, and the identity of each node's storage. */
@NullMarked
package io.mailraft.replication.raft.member;

import org.jspecify.annotations.NullMarked;
