/** Events as JSON: in the format of Mailraft, and in those of Mailgun, SES, Resend and listmonk. */
@NullMarked
package io.mailraft.events.format;

import org.jspecify.annotations.NullMarked;
