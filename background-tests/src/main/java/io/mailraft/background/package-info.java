/**
 * Plugin for Maven that runs the tests of a module while the build continues.
 *
 * <h2>Purpose</h2>
 *
 * Maven starts a module only after the tests of the modules that it imports. Most modules import
 * all earlier ones, so only one core would work. The profile {@code background-tests} replaces the
 * goal of Surefire by {@link BackgroundTestsMojo}.
 *
 * <h2>Known limits</h2>
 *
 * The summary of Maven marks the last module as failed. Its error names the modules whose tests
 * have failed. {@code mvn install} installs a module before its tests have ended. If a module does
 * not compile, the build fails without waiting for the running tests.
 */
@NullMarked
package io.mailraft.background;

import org.jspecify.annotations.NullMarked;
