/** What a listener determines for the later DKIM signatures of a message: hash and permission. */
@NullMarked
package io.mailraft.mail.dkim;

import org.jspecify.annotations.NullMarked;
