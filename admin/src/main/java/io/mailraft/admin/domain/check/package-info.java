/**
 * Checks of sender domains against the published requirements of large receivers.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.admin.domain.check.DomainCheck} combines the checks of a domain: sources, SPF,
 * DKIM, DMARC, MX and, if there is a message, its header. Each {@link
 * io.mailraft.admin.domain.check.Finding} says what receivers do and which record to publish.
 * {@code SpfEvaluation} evaluates SPF records as receivers do (RFC 7208). {@code DkimSample} has
 * jDKIM verify a signature of each RSA key.
 *
 * <p>{@link io.mailraft.admin.domain.check.DomainMonitor} checks the domains that send mail once a
 * day.
 *
 * <h2>Invariants</h2>
 *
 * A check changes nothing and sends no mail. A failed DNS lookup is a warning, never a failure.
 *
 * <h2>Threads</h2>
 *
 * Checks block for DNS lookups, so callers use virtual threads. The sources of a domain are checked
 * in parallel.
 *
 * <h2>Failure</h2>
 *
 * Invalid records are findings. An SPF evaluation ends at the limits of RFC 7208 4.6.4, so a record
 * cannot cause many lookups.
 *
 * <h2>Security</h2>
 *
 * The texts of findings can contain text from DNS. The command line removes control characters.
 *
 * <h2>Known limits</h2>
 *
 * Sources of zones with a fixed host are not checked, because receivers see that host instead.
 */
@NullMarked
package io.mailraft.admin.domain.check;

import org.jspecify.annotations.NullMarked;
