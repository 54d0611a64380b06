/** Members of the cluster, their drains, and the versions of the cluster document (I10). */
@NullMarked
package io.mailraft.queue.cluster;

import org.jspecify.annotations.NullMarked;
