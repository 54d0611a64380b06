/**
 * Programs for the services of {@code packaging/compose} that are no nodes.
 *
 * <h2>Purpose</h2>
 *
 * The image has neither OpenSSL nor a mail server. {@link io.mailraft.demo.compose.NodeCredentials}
 * creates the keys of the nodes, and {@link io.mailraft.demo.compose.PrintingReceiver} accepts
 * their mail.
 *
 * <h2>Security</h2>
 *
 * The receiver serves everyone and keeps each message in memory, so its port is not published.
 */
@NullMarked
package io.mailraft.demo.compose;

import org.jspecify.annotations.NullMarked;
