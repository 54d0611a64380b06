/** HTTP client for the operator's applications, which hooks and content checks call. */
@NullMarked
package io.mailraft.policy.http;

import org.jspecify.annotations.NullMarked;
