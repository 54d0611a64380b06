/**
 * Service {@code Traffic} of the admin API: rates, sites, problems, test messages and traces.
 *
 * <h2>Purpose</h2>
 *
 * The results of deliveries come from {@code TrafficHistory}, which every node has. Connections and
 * waiting mail are known only to the node that delivers, so {@link
 * io.mailraft.admin.call.NodeQuestions} asks all nodes.
 *
 * <h2>Threads</h2>
 *
 * Calls block their virtual thread, at most a second for other nodes. A trace has a virtual thread
 * until the client ends the call.
 *
 * <h2>Failure</h2>
 *
 * Nodes that do not answer in time, or are too old, are named in the response.
 */
@NullMarked
package io.mailraft.admin.traffic;

import org.jspecify.annotations.NullMarked;
