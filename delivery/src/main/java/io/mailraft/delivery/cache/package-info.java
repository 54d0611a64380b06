/** Memory for the caches of delivery (I9). */
@NullMarked
package io.mailraft.delivery.cache;

import org.jspecify.annotations.NullMarked;
