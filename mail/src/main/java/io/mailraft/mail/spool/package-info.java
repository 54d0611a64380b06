/** Temporary files and the heap budget for messages that are being received (I9). */
@NullMarked
package io.mailraft.mail.spool;

import org.jspecify.annotations.NullMarked;
