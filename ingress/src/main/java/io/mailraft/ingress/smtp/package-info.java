/**
 * SMTP listeners: receive mail from clients and submit it to the queue.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.ingress.smtp.SmtpListener} is one listener. SubEthaSMTP accepts connections,
 * runs each session on a virtual thread, and calls the command for each verb. Our own classes parse
 * all input. {@code CommandReader} reads command lines strictly, and {@code ClientSocket} passes
 * only their verbs to SubEthaSMTP. The commands read their arguments and the raw input from the
 * {@code SmtpSession}. A message passes through {@code MailCommand}, {@code RcptCommand}, {@code
 * DataCommand} or {@code BdatCommand}, {@code ContentScanner}, {@code ContentReceiver} and {@link
 * io.mailraft.ingress.submission.IncomingMessage}.
 *
 * <p>Supported extensions are PIPELINING (RFC 2920), SIZE (1870), 8BITMIME (6152), SMTPUTF8 (6531),
 * ENHANCEDSTATUSCODES (2034), DSN (3461) and CHUNKING (3030). With a certificate, STARTTLS (3207)
 * or implicit TLS (8314) is available. If accounts are configured, AUTH PLAIN and LOGIN (4954) are
 * available.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>The reply 250 to a message follows the return of {@link
 *       io.mailraft.queue.submit.Upload#commit} (I1).
 *   <li>An upload is committed only after the whole content was received, up to the final dot or
 *       the last octet of the last chunk (I3).
 *   <li>Only CRLF ends a line, in commands and in content. Content is read to its true end before
 *       the reply, even if the message is refused. So content is never executed as commands.
 *   <li>Memory per session does not depend on the size of its message. The memory of all header
 *       sections and recipients together is limited ({@link io.mailraft.runtime.memory.HeapBudget},
 *       I9).
 * </ul>
 *
 * <h2>Threads</h2>
 *
 * One virtual thread per session does all reading, writing and waiting. One more thread per
 * listener enforces deadlines. That thread, and the thread that stops the listener, access a
 * session only through the volatile fields of its {@code SmtpChannel}.
 *
 * <h2>Failure</h2>
 *
 * Failures of the service get 4yz, invalid mail gets 5yz, always with an enhanced status code. If a
 * client disconnects, its session ends and its upload is aborted. Internal errors are logged, and
 * the client gets 451 4.3.0.
 *
 * <h2>Security</h2>
 *
 * The allow list restricts connections, and the setting {@code auth} restricts submission to
 * authenticated clients ({@link io.mailraft.security.auth}). AUTH requires TLS, unless the listener
 * allows plaintext. The address of a client is that of its connection, unless the connection comes
 * from a configured proxy that names another one. After STARTTLS, all earlier input is discarded,
 * including pipelined commands. X-Sending-Zone selects a zone only if the listener or the account
 * has {@code trustRouting}. The header field is removed from all messages, and its value is
 * shortened and escaped in the log. Connections, commands, lines, headers, recipients, message size
 * and time are limited by default. Replies contain neither input of the client nor texts of
 * exceptions. HTTP requests end the session, because a web page could make a browser post mail.
 *
 * <h2>Known limits</h2>
 *
 * A session without a message ends after twelve command timeouts, at its next command. BINARYMIME
 * is not supported. The client's name is not looked up in DNS.
 */
@NullMarked
package io.mailraft.ingress.smtp;

import org.jspecify.annotations.NullMarked;
