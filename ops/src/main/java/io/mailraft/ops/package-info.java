/**
 * Command line for operators.
 *
 * <h2>Purpose</h2>
 *
 * The script {@code mailraft} runs {@link io.mailraft.ops.Main} for all commands except {@code
 * start}, {@code node join}, {@code node move}, {@code node rejoin} and {@code node recover}. The
 * commands send gRPC requests to the admin port of a node. {@code demo} starts a cluster on this
 * machine and kills its leader.
 *
 * <h2>Invariants</h2>
 *
 * Exit status: 0 on success; 1 if the request failed or a check was negative; 2 for an invalid
 * command line or document; 3 if the node is unreachable; 70 after an internal error. With {@code
 * --output json}, stdout contains only JSON.
 *
 * <h2>Threads</h2>
 *
 * Each command runs in one thread. {@code demo} also uses the threads of {@code
 * io.mailraft.demo.cluster}.
 *
 * <h2>Failure</h2>
 *
 * If a node is unreachable, the command prints one line with its address to stderr. {@code demo}
 * kills its processes and removes its files, except after a SIGKILL.
 *
 * <h2>Security</h2>
 *
 * Commands authenticate with the token of the admin port. The connection is not encrypted, so nodes
 * open the admin port on loopback only. Text from a node is printed without control characters.
 */
@NullMarked
package io.mailraft.ops;

import org.jspecify.annotations.NullMarked;
