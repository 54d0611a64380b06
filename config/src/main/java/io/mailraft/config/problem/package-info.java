/** Problems of settings, with the file, line and key that they concern. */
@NullMarked
package io.mailraft.config.problem;

import org.jspecify.annotations.NullMarked;
