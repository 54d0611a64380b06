/** Comparison and syntax checks of foreign text, in linear time. */
@NullMarked
package io.mailraft.runtime.text;

import org.jspecify.annotations.NullMarked;
