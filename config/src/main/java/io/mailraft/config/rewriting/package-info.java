/** Rules that change addresses, header fields and bodies of accepted mail. */
@NullMarked
package io.mailraft.config.rewriting;

import org.jspecify.annotations.NullMarked;
