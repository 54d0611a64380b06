/**
 * Clusters of real processes on this machine, for the demo and for tests.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.demo.cluster.LocalCluster} starts nodes with {@code ./mailraft start}, and
 * kills, freezes and restarts them. {@link io.mailraft.demo.cluster.LoadClient} submits mail over
 * many sessions and records each reply. {@link io.mailraft.demo.cluster.DeliveryLedger} compares
 * the replies with the messages that a sink received. {@link io.mailraft.demo.cluster.AotTraining}
 * creates the ahead-of-time cache with which nodes start faster.
 *
 * <h2>Invariants</h2>
 *
 * A message counts as accepted after the client has read its 250. A duplicate is explained only if
 * the reply to a submission was lost, or if the node or the shard's leader failed when the earlier
 * copy arrived (I6). Each check of the ledger has a test that simulates the error.
 *
 * <h2>Threads</h2>
 *
 * Each session of a load client has a virtual thread, and so has the output of each node. The
 * ledger is thread-safe.
 *
 * <h2>Failure</h2>
 *
 * Each wait has a timeout and names its condition. Closing a cluster kills its processes by process
 * id. A shutdown hook closes clusters that are still open when the JVM exits.
 *
 * <h2>Security</h2>
 *
 * Nodes listen on 127.0.0.1, or in network namespaces with certificates that are made for the run.
 * Only the current user can read the files.
 *
 * <h2>Known limits</h2>
 *
 * If this JVM is killed with SIGKILL, its nodes keep running. Another program can take a port
 * between its choice and its use by a node.
 */
@NullMarked
package io.mailraft.demo.cluster;

import org.jspecify.annotations.NullMarked;
