/**
 * Load that uses the whole product: an application with HTTP and webhooks, an operator, and
 * receivers with a name server.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.torture.application.Application} submits each {@link
 * io.mailraft.torture.check.MailKind} in turn. Unlike the sink of the SMTP clients, its receivers
 * and its requests have no random failures, so each message has one expected history.
 *
 * <h2>Threads</h2>
 *
 * Each message has a virtual thread that repeats its requests until a node confirms them.
 *
 * <h2>Known limits</h2>
 *
 * Nodes refuse MX hosts on loopback, so this load needs network namespaces, and therefore root.
 */
@NullMarked
package io.mailraft.torture.application;

import org.jspecify.annotations.NullMarked;
