/** Settings for calls of other code: plugins, scripts, HTTP hooks, content checks and webhooks. */
@NullMarked
package io.mailraft.config.hook;

import org.jspecify.annotations.NullMarked;
