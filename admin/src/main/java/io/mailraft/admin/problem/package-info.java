/**
 * Search for problems, and the verdict whether mail flows. {@link
 * io.mailraft.admin.problem.ProblemFinder} calls one finder for each subject. The finders have no
 * state: they read what {@code status}, {@code /readyz} and the metrics use.
 */
@NullMarked
package io.mailraft.admin.problem;

import org.jspecify.annotations.NullMarked;
