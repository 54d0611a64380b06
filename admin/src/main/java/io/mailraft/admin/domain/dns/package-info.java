/** DNS lookups for the checks of a domain. */
@NullMarked
package io.mailraft.admin.domain.dns;

import org.jspecify.annotations.NullMarked;
