/**
 * Admission of new nodes: join tokens, the authority that issues the certificates of the nodes, and
 * the rotation of all keys ({@link io.mailraft.security.join.RotationLeader}).
 *
 * <p>An operator creates a {@link io.mailraft.security.join.JoinToken} on a member. {@code
 * JoinCommand} sends it from the new machine to the Raft port of a member, where {@link
 * io.mailraft.security.join.Admission} decides. The new machine trusts only the authority whose
 * fingerprint is in the token.
 */
@NullMarked
package io.mailraft.security.join;

import org.jspecify.annotations.NullMarked;
