/** Parts that all calls of the admin API share: the caller, errors and texts. */
@NullMarked
package io.mailraft.admin.call;

import org.jspecify.annotations.NullMarked;
