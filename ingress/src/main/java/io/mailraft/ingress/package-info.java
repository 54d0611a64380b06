/**
 * Acceptance of mail over SMTP and HTTP. Both end in the package {@code submission}, which writes
 * to the queue.
 */
@NullMarked
package io.mailraft.ingress;

import org.jspecify.annotations.NullMarked;
