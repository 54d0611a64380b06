/** Tests of the compiled program: module dependencies, cycles and forbidden calls. */
@NullMarked
package io.mailraft.system.structure;

import org.jspecify.annotations.NullMarked;
