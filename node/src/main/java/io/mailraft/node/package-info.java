/**
 * Main program of a node and the wiring of its parts.
 *
 * <h2>Purpose</h2>
 *
 * {@code Main} reads the settings and runs a {@code LocalCommand}, like {@code StartCommand}.
 * {@code Node} opens the queue, and creates the delivery engine and one object for each other
 * module, like {@code PolicyModule}. Then it starts the queue with their callbacks. It starts and
 * stops all parts in a fixed order. The package {@code adapter} connects the queue to delivery,
 * because neither module imports the other.
 *
 * <h2>Invariants</h2>
 *
 * One process uses a data directory at a time ({@code DataDirectoryLock}). SMTP listeners open
 * after the node has joined its cluster. The ready line is printed after they accept mail.
 *
 * <h2>Threads</h2>
 *
 * One thread starts the node, and a JVM shutdown hook stops it. Each new assignment starts a
 * virtual thread that resolves the names of the cluster's nodes. All other threads belong to the
 * parts.
 *
 * <h2>Failure</h2>
 *
 * A fatal failure of a part ends the process with a message and an exit status; files are kept. An
 * uncaught {@code Error} ({@code FatalErrorHandler}) and an exhausted heap also end the process.
 * SIGTERM causes an orderly stop, which takes less than ten seconds.
 *
 * <h2>Security</h2>
 *
 * The settings are rejected if a listener on a non-loopback address needs no authentication.
 *
 * <h2>Known limits</h2>
 *
 * Most changes of the settings file need a restart ({@code SettingsFollower}).
 */
@NullMarked
package io.mailraft.node;

import org.jspecify.annotations.NullMarked;
