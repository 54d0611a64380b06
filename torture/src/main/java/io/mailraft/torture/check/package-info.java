/** Checks of a torture run, and their findings. */
@NullMarked
package io.mailraft.torture.check;

import org.jspecify.annotations.NullMarked;
