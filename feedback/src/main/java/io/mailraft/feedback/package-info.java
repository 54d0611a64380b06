/** Results of deliveries for senders: notifications, webhooks, and reports that arrive by mail. */
@NullMarked
package io.mailraft.feedback;

import org.jspecify.annotations.NullMarked;
