/** JSON of small documents, for hooks and for all modules that depend on this one. */
@NullMarked
package io.mailraft.policy.json;

import org.jspecify.annotations.NullMarked;
