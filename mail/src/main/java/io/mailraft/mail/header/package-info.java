/** Header sections (RFC 5322, section 2.2): parsing, changing and writing of fields. */
@NullMarked
package io.mailraft.mail.header;

import org.jspecify.annotations.NullMarked;
