/** Events of messages and of the cluster, as other programs get them. */
@NullMarked
package io.mailraft.events;

import org.jspecify.annotations.NullMarked;
