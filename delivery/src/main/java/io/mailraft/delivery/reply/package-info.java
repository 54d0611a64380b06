/**
 * Interpretation of refusals: what they are about, and what follows.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.delivery.reply.RuleClassifier} gives each refusal a category and an action, by
 * the operator's own rules and then by the shipped ones. {@link
 * io.mailraft.delivery.reply.RefusalListener} receives the results, for example to send less mail
 * to a site.
 *
 * <h2>Threads</h2>
 *
 * All classes are thread-safe. They are used on event loops, so nothing blocks. The text that is
 * read has a limit, and expressions take linear time.
 *
 * <h2>Security</h2>
 *
 * Replies repeat values that strangers choose. Rules see placeholders instead, and each result says
 * whether the refusal may have effects on other mail.
 */
@NullMarked
package io.mailraft.delivery.reply;

import org.jspecify.annotations.NullMarked;
