/** Entries of the suppression list as CSV (RFC 4180), for import and export. */
@NullMarked
package io.mailraft.api.suppression;

import org.jspecify.annotations.NullMarked;
