/** Reports of the delivery engine about its sites, domains, connections and claims. */
@NullMarked
package io.mailraft.delivery.status;

import org.jspecify.annotations.NullMarked;
