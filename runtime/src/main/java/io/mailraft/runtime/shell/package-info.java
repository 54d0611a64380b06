/** Commands that the program proposes to operators. */
@NullMarked
package io.mailraft.runtime.shell;

import org.jspecify.annotations.NullMarked;
