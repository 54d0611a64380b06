/** Implementations of the interfaces of the module delivery, with the queue. */
@NullMarked
package io.mailraft.node.adapter;

import org.jspecify.annotations.NullMarked;
