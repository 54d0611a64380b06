/** Sending zones: their pools, routing keys and security settings. */
@NullMarked
package io.mailraft.config.zone;

import org.jspecify.annotations.NullMarked;
