/**
 * Authentication at the Raft port: the cluster secret, certificates of nodes, and requests to join.
 */
@NullMarked
package io.mailraft.replication.raft.auth;

import org.jspecify.annotations.NullMarked;
