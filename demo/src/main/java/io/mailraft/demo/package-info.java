/**
 * SMTP server, DNS server and certificates for the demo and for tests.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.demo.SmtpSink} receives the mail that a relay delivers. At every stage of a
 * session, a {@link io.mailraft.demo.SinkScript} can make it reject, delay, send endless replies or
 * close the connection. {@link io.mailraft.demo.FakeDnsServer} answers queries from the records of
 * a test. Both servers listen on loopback, on a port that the system selects. {@link
 * io.mailraft.demo.PeerCertificate} creates certificates for the connections between nodes.
 *
 * <h2>Invariants</h2>
 *
 * The sink calls the callback of its options before it replies 250 to the final dot. It never calls
 * the callback for a message that the script rejects.
 *
 * <h2>Threads</h2>
 *
 * Each listener and each connection has a virtual thread. The script and the callback run on the
 * thread of the connection, at the same time for different connections. If they block, only that
 * connection waits.
 *
 * <h2>Failure</h2>
 *
 * If a connection is lost, the session ends without a message in the log. If a callback or script
 * throws an exception, the session ends without a reply, and the error is logged.
 *
 * <h2>Security</h2>
 *
 * For loopback only: the number of clients and the size of messages are unlimited, and no authority
 * has signed the certificate for STARTTLS. The length of command lines is limited.
 *
 * <h2>Known limits</h2>
 *
 * The sink supports neither AUTH nor CHUNKING. The DNS server supports no zone cuts, wildcards or
 * DNSSEC. Only CRLF ends a line of content; a bare LF is part of the content.
 */
@NullMarked
package io.mailraft.demo;

import org.jspecify.annotations.NullMarked;
