/** Settings for notifications to senders, incoming reports and the suppression list. */
@NullMarked
package io.mailraft.config.feedback;

import org.jspecify.annotations.NullMarked;
