/** Claims that this node holds, by domain and in the order in which they are sent. */
@NullMarked
package io.mailraft.delivery.schedule.claim;

import org.jspecify.annotations.NullMarked;
