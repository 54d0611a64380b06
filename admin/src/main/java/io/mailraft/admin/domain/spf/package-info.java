/** Evaluation of SPF records (RFC 7208). */
@NullMarked
package io.mailraft.admin.domain.spf;

import org.jspecify.annotations.NullMarked;
