/** Which receivers the nodes reach, and whether this node is sick because it reaches none (I14). */
@NullMarked
package io.mailraft.delivery.reach;

import org.jspecify.annotations.NullMarked;
