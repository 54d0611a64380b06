/**
 * Code for the formats that nodes, logs, databases and clients share.
 *
 * <h2>Purpose</h2>
 *
 * The module {@code api-proto} defines the formats as Protocol Buffers, and generates their classes
 * into packages below this one. The files of the package {@code mailraft.admin.v1} are the public
 * admin API. {@code link.proto} holds the calls between nodes, {@code log.proto} the records of the
 * Raft logs, {@code stored.proto} the values in the databases.
 *
 * <h2>Invariants</h2>
 *
 * The meaning of a released field number never changes. The numbers of removed fields are reserved.
 *
 * <h2>Threads</h2>
 *
 * Generated messages are immutable.
 *
 * <h2>Failure</h2>
 *
 * An unknown record kind in a log stops the replica that reads it.
 *
 * <h2>Security</h2>
 *
 * The code that parses a message from a client or another node limits its size.
 *
 * <h2>Known limits</h2>
 *
 * None.
 */
@NullMarked
package io.mailraft.api;

import org.jspecify.annotations.NullMarked;
