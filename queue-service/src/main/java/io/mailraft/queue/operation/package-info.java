/** Changes by operators: operations on one message, suspensions, and erasure of data (I10). */
@NullMarked
package io.mailraft.queue.operation;

import org.jspecify.annotations.NullMarked;
