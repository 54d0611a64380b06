/**
 * Detection of stalls (I13).
 *
 * <p>{@link io.mailraft.admin.watchdog.ProgressWatchdog} finds out whether the threads of this
 * process still run. It has a platform thread, which takes no lock that a virtual thread can hold.
 */
@NullMarked
package io.mailraft.admin.watchdog;

import org.jspecify.annotations.NullMarked;
