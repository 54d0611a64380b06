/** The shares of the heap, and reservations from them (I9). */
@NullMarked
package io.mailraft.runtime.memory;

import org.jspecify.annotations.NullMarked;
