/**
 * Fixtures that the tests of several modules share. The packages of Mailraft do not contain them.
 *
 * <h2>Purpose</h2>
 *
 * Some fixtures run foreign programs, like {@link io.mailraft.testkit.PostfixProcess}. Others act
 * as applications, like {@link io.mailraft.testkit.WebhookReceiver}. The SMTP sink, the DNS server
 * and local clusters are in {@code io.mailraft.demo}, because the demo needs them.
 */
@NullMarked
package io.mailraft.testkit;

import org.jspecify.annotations.NullMarked;
