/**
 * Changes without an operator: actions for receivers and for accounts, and the steps of warm-ups.
 */
@NullMarked
package io.mailraft.queue.automation;

import org.jspecify.annotations.NullMarked;
