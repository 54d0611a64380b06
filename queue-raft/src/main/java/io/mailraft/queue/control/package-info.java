/**
 * Control group: the Raft group that stores the nodes and their leases, the cluster document, and
 * the key-value store.
 *
 * <h2>Purpose</h2>
 *
 * {@code ControlStateMachine} is the state machine. {@code DocumentTable} stores the cluster
 * document and its previous versions, and {@code KeyValueTable} other small state, each kind in its
 * {@code Namespace}. {@code LeaseExpirer} expires leases on the leader. {@code Assignments}
 * computes from this state which node serves which zone. {@code ShareHandover} determines when a
 * node can use a larger share. {@code AssignmentFollower} applies the assignment of the local node.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>The number of a node is never reused for another node.
 *   <li>Epochs are log indexes, so they only grow.
 *   <li>I5: a lease expires a full term after its last renewal at the earliest, by the monotonic
 *       clock of the leader. The holder has named the term.
 *   <li>A new cluster document replaces the version on which it is based, and no other. Its content
 *       is validated before it is proposed, never here.
 *   <li>The shares of a limit never exceed the limit in total, not even while they change: a node
 *       uses a larger share only after the other nodes have reduced theirs or lost their leases.
 *   <li>The record decides how many versions of the document are kept, and which zone gets the mail
 *       of a removed zone.
 * </ul>
 *
 * <h2>Threads</h2>
 *
 * Records are applied on the apply thread of the group. Listeners are called on that thread and
 * must not block. {@code LeaseExpirer} has a platform thread. {@code AssignmentFollower} has a
 * thread of its own, because it may parse a large document.
 *
 * <h2>Failure</h2>
 *
 * A new leader extends every live lease by a full term, because it does not know the time of the
 * last renewal.
 *
 * <h2>Security</h2>
 *
 * Only the leader proposes the expiry of leases. Nodes can join, renew their leases, set the
 * cluster document, and write to the key-value store.
 *
 * <h2>Known limits</h2>
 *
 * Nodes that own the same address share its weight and its limits evenly. If a live node does not
 * apply a new assignment, the other nodes cannot increase their shares until its lease expires.
 */
@NullMarked
package io.mailraft.queue.control;

import org.jspecify.annotations.NullMarked;
