/**
 * The mail of a backup as files for another relay. The classes of delivery decide about it and
 * change it, with the state of the backup in place of that of a cluster.
 */
@NullMarked
package io.mailraft.node.extract;

import org.jspecify.annotations.NullMarked;
