/** Tests that read the files of the repository: formatting, conventions and references. */
@NullMarked
package io.mailraft.build.source;

import org.jspecify.annotations.NullMarked;
