/**
 * Sender domains: their owners, their proofs and their DKIM keys.
 *
 * <p>{@link io.mailraft.security.domain.DomainStore} stores them, and {@link
 * io.mailraft.security.domain.Domains} has the changes. {@link
 * io.mailraft.security.domain.DomainVerifier} follows their DNS records. {@link
 * io.mailraft.security.domain.DkimKeySelector} has the rule for signatures.
 */
@NullMarked
package io.mailraft.security.domain;

import org.jspecify.annotations.NullMarked;
