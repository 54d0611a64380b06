/** Evaluation of SPF records (RFC 7208). */
@NullMarked
package io.mailraft.admin.check.spf;

import org.jspecify.annotations.NullMarked;
