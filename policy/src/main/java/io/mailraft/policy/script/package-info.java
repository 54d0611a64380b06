/**
 * Policies in JavaScript.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.policy.script.Script} compiles a script of the cluster document and provides
 * its functions as hooks.
 *
 * <h2>Invariants</h2>
 *
 * The result of a call depends on its arguments only: there are no variables that outlive it.
 * Limits count steps, allocated bytes and CPU time, so that they do not depend on the load.
 *
 * <h2>Threads</h2>
 *
 * A call runs on a platform thread, because the JVM does not measure the allocation of virtual
 * threads. It does no I/O and ends after milliseconds.
 *
 * <h2>Failure</h2>
 *
 * Each failure is a {@link io.mailraft.policy.script.ScriptException} with the name and line of the
 * script.
 *
 * <h2>Security</h2>
 *
 * Scripts have no access to Java, files, the network or other scripts. Their standard library
 * contains only functions whose memory can be limited before they run.
 *
 * <h2>Known limits</h2>
 *
 * There are no modules, maps, sets, typed arrays, generators, JSON and spread syntax.
 */
@NullMarked
package io.mailraft.policy.script;

import org.jspecify.annotations.NullMarked;
