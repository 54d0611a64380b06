/** Temporary files for messages that are being received (I9). */
@NullMarked
package io.mailraft.mail.spool;

import org.jspecify.annotations.NullMarked;
