/** Calls that explain routes, settings and waiting deliveries, and change nothing. */
@NullMarked
package io.mailraft.admin.diagnose;

import org.jspecify.annotations.NullMarked;
