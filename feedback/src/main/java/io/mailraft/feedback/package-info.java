/**
 * Results of deliveries for senders: notifications, reports by mail, and unsubscriptions.
 *
 * <p>{@link io.mailraft.feedback.FeedbackModule} creates and starts the parts of this module.
 */
@NullMarked
package io.mailraft.feedback;

import org.jspecify.annotations.NullMarked;
