/** Commands that show how mail is routed and delivered. */
@NullMarked
package io.mailraft.ops.diagnose;

import org.jspecify.annotations.NullMarked;
