/**
 * Composition of messages from fields in Nodemailer's format.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.ingress.compose.MessageDraftReader} reads the JSON of a message. {@link
 * io.mailraft.ingress.compose.MessageDraft} holds the result, determines the envelope and writes
 * the message: {@code HeaderWriter} writes the header fields, {@code MessageComposer} the MIME
 * parts with Angus Mail.
 *
 * <h2>Invariants</h2>
 *
 * A value cannot add a header field: {@code HeaderEncoder} rejects characters that could end a
 * line, and {@code HeaderWriter} checks the encoded field again. Files and URLs are never read:
 * {@code path} and {@code href} are rejected. Content is streamed, and {@code AddressLimit} limits
 * the addresses of a message (I9).
 *
 * <h2>Threads</h2>
 *
 * All objects must be used by one thread at a time.
 *
 * <h2>Failure</h2>
 *
 * {@code InputException} names the invalid field by its JSON path.
 *
 * <h2>Security</h2>
 *
 * MIME boundaries are random, so that no content can contain them on purpose. Invalid addresses are
 * rejected, not corrected. Header text that looks like an encoded word is encoded, so that readers
 * show it unchanged.
 *
 * <h2>Known limits</h2>
 *
 * File types are derived from a short list of file name extensions. Content of type {@code
 * message/*} is not encoded; its transfer encoding is 8bit if necessary. A Date in the future does
 * not delay delivery.
 */
@NullMarked
package io.mailraft.ingress.compose;

import org.jspecify.annotations.NullMarked;
