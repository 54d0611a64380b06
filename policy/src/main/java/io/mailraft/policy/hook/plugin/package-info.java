/** Loading of plugins from jar files. */
@NullMarked
package io.mailraft.policy.hook.plugin;

import org.jspecify.annotations.NullMarked;
