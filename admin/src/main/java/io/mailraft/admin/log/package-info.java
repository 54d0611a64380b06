/** Log lines about changes in the state of the cluster: its members, and refusals of all mail. */
@NullMarked
package io.mailraft.admin.log;

import org.jspecify.annotations.NullMarked;
