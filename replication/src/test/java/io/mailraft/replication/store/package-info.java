/** Tests of the stores. */
@NullMarked
package io.mailraft.replication.store;

import org.jspecify.annotations.NullMarked;
