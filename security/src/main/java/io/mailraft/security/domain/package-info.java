/**
 * DKIM keys: storage, import, rotation and selection for messages.
 *
 * <p>{@link io.mailraft.security.dkim.DkimKeys} has the keys of domains, {@link
 * io.mailraft.security.dkim.ProvidedKeys} those that the operator's application returns. Both are
 * in the replicated key-value store, with the private key encrypted. {@link
 * io.mailraft.security.dkim.DkimKeySelector} finds the keys of each message. {@link
 * io.mailraft.security.dkim.DkimTasks} checks DNS records and imports files.
 */
@NullMarked
package io.mailraft.security.dkim;

import org.jspecify.annotations.NullMarked;
