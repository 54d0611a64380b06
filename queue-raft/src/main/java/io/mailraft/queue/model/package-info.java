/** Identifiers, settings, errors and results that the other packages of the queue share. */
@NullMarked
package io.mailraft.queue.model;

import org.jspecify.annotations.NullMarked;
