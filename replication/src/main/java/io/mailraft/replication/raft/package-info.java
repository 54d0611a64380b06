/**
 * Raft groups of a node, on Apache Ratis: logs, elections, group commit and snapshots.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.replication.raft.host.RaftHost} runs one Ratis server with several groups
 * behind one port. A group applies its log to a {@link io.mailraft.replication.store.Store} with a
 * state machine, the {@link io.mailraft.replication.raft.ReplicatedState}. Other packages use a
 * group through its {@link io.mailraft.replication.raft.RaftGroupHandle}. They see no types of
 * Ratis, except the server builder that adds gRPC services to the port. With a {@link
 * io.mailraft.replication.raft.DecisionBatcher}, the leader of a group answers requests by log
 * entries.
 *
 * <h2>Invariants</h2>
 *
 * A proposal completes only after its entry is on disk on a majority and applied on this node (I1).
 * Entries are applied in order. Each is one batch, which also writes the applied position (I8).
 * Records of one caller keep their order. A log entry is deleted only after a snapshot that
 * contains it is on disk. Ratis settings that could lose acknowledged data are rejected, in the
 * configuration and in the system properties.
 *
 * <p>A node does not vote if another node that is up would reject its storage ({@code
 * StorageRegistration}). A vote is on disk before it is sent ({@code VoteFile}). A follower commits
 * only entries that it knows to be the leader's, and acknowledges only entries on its disk. Any
 * majority can elect a node that has all committed entries. An entry is committed even if its
 * acknowledgements are lost. Ratis needs corrections for this
 * (docs/internals/library-corrections.md).
 *
 * <h2>Threads</h2>
 *
 * Ratis has one updater thread for each group. It applies entries, completes proposals and futures
 * that wait for an index, and completes snapshots, whose copy of the database another thread has
 * made. Futures of this package complete on this thread, so their direct callbacks must be short. A
 * gRPC thread that delivers entries blocks while there is no heap for them ({@code
 * UnappliedBacklog}). One thread for each group combines waiting records into entries ({@code
 * Proposer}). Another, started each minute, flushes the database and rewrites its files ({@code
 * DiskReclaimer}). A virtual thread notifies the listeners of leadership, in order. Any thread can
 * read the view of a group. Reads block while an installed snapshot replaces the database.
 *
 * <h2>Failure</h2>
 *
 * A replica stops if it cannot apply an entry, write its log or replace its database. It then fails
 * all waiting futures, takes no more snapshots, keeps its files and calls {@link
 * io.mailraft.replication.raft.host.RaftHost#onBroken}, unless a record of a shard has failed.
 * Ratis is prevented from ending the process itself. If leadership is lost, every proposal fails
 * with {@link io.mailraft.replication.raft.NotLeaderException}; its record may or may not be
 * applied. The next start repairs what a crash left of a snapshot or of a replaced database ({@code
 * GroupStorage}, {@code ReplicaDatabase}). An incomplete entry at the end of a log is removed, and
 * any other damage is rejected ({@code LogVerifier}).
 *
 * <h2>Security</h2>
 *
 * By default, the port is bound to the node's own address. Nodes authenticate each other by
 * certificates, or by a shared secret if all of them run on one machine ({@link
 * io.mailraft.replication.raft.auth.PeerAuthentication}). The client and admin services of Ratis
 * are rejected on the port, so nobody can append entries or remove groups from outside.
 *
 * <h2>Known limits</h2>
 *
 * A record has at most 8 MiB. A group applies nothing while it takes a snapshot. The first start of
 * a cluster of three needs all three nodes, and of a cluster of five four. An older copy of the
 * same data directory, for example from a snapshot of a virtual machine, is detected only if
 * another node knows a later state. If a follower fails while it receives a snapshot, the leader
 * notices only after eight election timeouts. A crash while Ratis truncates a closed log file,
 * before it renames the file, is reported as damage.
 */
@NullMarked
package io.mailraft.replication.raft;

import org.jspecify.annotations.NullMarked;
