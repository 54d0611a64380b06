/** Mailboxes, groups and lists of addresses (RFC 5322, section 3.4). */
@NullMarked
package io.mailraft.mail.address;

import org.jspecify.annotations.NullMarked;
