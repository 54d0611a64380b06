/**
 * Types of single values, like durations, sizes, addresses and domain patterns, and their parsers.
 */
@NullMarked
package io.mailraft.config.value;

import org.jspecify.annotations.NullMarked;
