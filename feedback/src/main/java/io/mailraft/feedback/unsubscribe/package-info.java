/**
 * One-click unsubscribe (RFC 8058).
 *
 * <p>{@link io.mailraft.feedback.unsubscribe.UnsubscribeLinks} adds a URL with a token to each
 * delivery of a list. {@link io.mailraft.feedback.unsubscribe.UnsubscribeService} answers the
 * requests for these URLs, and {@link io.mailraft.feedback.unsubscribe.UnsubscriptionRecorder}
 * stores the suppression and the event.
 */
@NullMarked
package io.mailraft.feedback.unsubscribe;

import org.jspecify.annotations.NullMarked;
