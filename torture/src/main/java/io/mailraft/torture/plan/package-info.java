/** Kinds of faults, and the plan that a seed determines. */
@NullMarked
package io.mailraft.torture.plan;

import org.jspecify.annotations.NullMarked;
