/**
 * Rules for the tests of all modules, as extensions of JUnit.
 *
 * <h2>Purpose</h2>
 *
 * Tests declare what they need with {@link InTier}, {@link Needs} and {@link RunsAlone}. JUnit
 * finds the other classes as services, so a test cannot forget them.
 *
 * <h2>Invariants</h2>
 *
 * Each test is in exactly one {@link Tier}, and has a time limit. A test without {@link Needs}
 * starts no foreign program. All test processes of a source tree share the cores of the machine.
 *
 * <h2>Known limits</h2>
 *
 * Programs that a child process starts are not seen. The stage {@code bare} of {@code .ci/run}
 * finds them. A test with {@link Needs} can start any program. The compiler of another module and
 * idle shared clusters can run at the same time as a test that {@link RunsAlone}.
 */
@NullMarked
package io.mailraft.harness;

import org.jspecify.annotations.NullMarked;
