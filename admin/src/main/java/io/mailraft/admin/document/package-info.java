/** Calls that read, check, test and replace the cluster document. */
@NullMarked
package io.mailraft.admin.document;

import org.jspecify.annotations.NullMarked;
