/** Commands for nodes, shards and the state of the cluster. */
@NullMarked
package io.mailraft.ops.cluster;

import org.jspecify.annotations.NullMarked;
