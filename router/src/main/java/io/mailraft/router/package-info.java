/**
 * Selection of a sending zone for each recipient, as pure functions.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.router.Router} maps a message's header section, envelope sender, client
 * address and recipient to a {@link io.mailraft.router.ZoneDecision}: the zone, the rule that
 * matched, and the zones that were skipped.
 *
 * <h2>Invariants</h2>
 *
 * Every recipient gets an existing zone. This package does no I/O, reads no clock and keeps no
 * state, so a result depends on the arguments only. The most specific entry wins, independent of
 * its position in the document. If two headers match, the zone that comes first in the document
 * wins.
 *
 * <h2>Threads</h2>
 *
 * A {@code Router} is immutable and can be shared between threads. A {@code MessageRouter} belongs
 * to one thread. A change of the zones creates a new router.
 *
 * <h2>Failure</h2>
 *
 * No input causes an exception.
 *
 * <h2>Security</h2>
 *
 * Input is untrusted. The work per message is bounded by the length of an address, with at most 253
 * characters of domain, and by the entries of the zones. It does not depend on the number of
 * labels, or on the number of headers beyond one pass over them. X-Sending-Zone is evaluated only
 * if the submission is trusted. Any client can write the From field and the headers of {@code
 * routingHeaders}. A zone name from a message is shortened before it is repeated.
 *
 * <h2>Known limits</h2>
 *
 * Only the first field of a name is compared, and only as a whole.
 */
@NullMarked
package io.mailraft.router;

import org.jspecify.annotations.NullMarked;
