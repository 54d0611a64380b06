/**
 * Decisions about mail and changes of it: hooks, content checks, rewriting and the suppression
 * list.
 */
@NullMarked
package io.mailraft.policy;

import org.jspecify.annotations.NullMarked;
