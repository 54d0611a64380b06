/** Implementations of the interfaces of the module delivery, with the queue and the hooks. */
@NullMarked
package io.mailraft.node.adapter;

import org.jspecify.annotations.NullMarked;
