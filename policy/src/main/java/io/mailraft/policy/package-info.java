/**
 * Decisions about mail and changes of it: hooks, content checks, rewriting, the suppression list,
 * and evidence against poison messages.
 *
 * <p>{@link io.mailraft.policy.PolicyModule} creates and starts the parts of this module.
 */
@NullMarked
package io.mailraft.policy;

import org.jspecify.annotations.NullMarked;
