/**
 * Bugs that are seeded into nodes, to prove that the checks of the torture test find them.
 *
 * <p>{@link io.mailraft.torture.seededbugs.SeededBugAgent} is a Java agent that changes a method of
 * a node when its class is loaded. The product contains no code for it, and the agent is loaded
 * only by a JVM option. {@link io.mailraft.torture.plan.BugScenario} has the plan that exposes each
 * bug and the check that must find it.
 *
 * <p>A node ends with 99 if a bug no longer fits the code, and with 98 if the bug {@code
 * end-by-itself} takes effect.
 *
 * <p>Known limits: a bug changes all methods of one name in a class. {@code double-vote} needs two
 * candidates that reach one voter within milliseconds, so its plan repeats the situation.
 */
@NullMarked
package io.mailraft.torture.seededbugs;

import org.jspecify.annotations.NullMarked;
