/** Tests of the source code: module dependencies, class cycles and conventions. */
@NullMarked
package io.mailraft.system.structure;

import org.jspecify.annotations.NullMarked;
