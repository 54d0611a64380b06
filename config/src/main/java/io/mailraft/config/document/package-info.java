/** Cluster document: the settings that are replicated and apply to all nodes. */
@NullMarked
package io.mailraft.config.document;

import org.jspecify.annotations.NullMarked;
