/** Socket options that listeners and outbound connections have in common. */
@NullMarked
package io.mailraft.mail.socket;

import org.jspecify.annotations.NullMarked;
