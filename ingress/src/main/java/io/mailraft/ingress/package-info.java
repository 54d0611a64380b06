/**
 * Acceptance of mail over SMTP and HTTP. Both end in the package {@code submission}, which writes
 * to the queue.
 *
 * <p>{@link io.mailraft.ingress.IngressModule} creates and starts the parts of this module.
 */
@NullMarked
package io.mailraft.ingress;

import org.jspecify.annotations.NullMarked;
