/**
 * Client of a node's admin API.
 *
 * <p>{@link io.mailraft.api.client.AdminClient} offers the calls of the admin API as blocking
 * methods with a timeout. A client talks to one node and may be used by several threads. If the
 * node gives no answer, a call throws {@link io.mailraft.api.client.UnreachableException}, whose
 * message names the address. If the node rejects the call, it throws {@link
 * io.mailraft.api.client.AdminRefusedException} with the node's message.
 *
 * <p>The connection is in clear text, because the admin port listens on loopback. Replies are
 * limited in size.
 */
@NullMarked
package io.mailraft.api.client;

import org.jspecify.annotations.NullMarked;
