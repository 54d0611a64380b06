/**
 * The reader of mail addresses, and the form in which all modules store and compare them.
 *
 * <p>{@link io.mailraft.config.address.SmtpPath} has the grammar. {@link
 * io.mailraft.config.address.MailAddress} is the normal form, and {@link
 * io.mailraft.config.address.MailDomain} that of its domain. No input causes an exception, except
 * in methods that say so. docs/reference/addresses.md describes the syntax for users.
 *
 * <p>Labels with joiners or other characters that need the contextual rules of RFC 5892 are
 * refused. The Bidi rule (RFC 5893) is not checked.
 */
@NullMarked
package io.mailraft.config.address;

import org.jspecify.annotations.NullMarked;
