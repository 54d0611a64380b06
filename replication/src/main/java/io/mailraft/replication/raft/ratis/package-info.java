/**
 * Settings of Apache Ratis, and extensions that use its public interfaces.
 *
 * <p>The module {@code patched-ratis} corrects faults inside Ratis. {@code
 * docs/internals/library-corrections.md} lists both kinds.
 */
@NullMarked
package io.mailraft.replication.raft.ratis;

import org.jspecify.annotations.NullMarked;
