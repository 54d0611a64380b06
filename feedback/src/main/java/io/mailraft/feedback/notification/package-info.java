/**
 * Delivery status notifications (RFC 3461 to 3464, RFC 6533): messages to the senders of mail that
 * failed, is delayed, or was relayed.
 *
 * <p>The shards know which notifications are open. {@code NotificationSender} writes those of the
 * shards that this node leads, on virtual threads, and stores each as a new message. A crash or a
 * change of the leader at any point neither loses nor repeats one ({@code Notifications}). {@code
 * NotificationContent} writes the parts of the message, and {@code Explanation} has the sentences
 * for people.
 *
 * <p>Memory does not depend on the size of the original message or the number of its recipients
 * (I9): the recipients of a notification are read one by one.
 */
@NullMarked
package io.mailraft.feedback.notification;

import org.jspecify.annotations.NullMarked;
