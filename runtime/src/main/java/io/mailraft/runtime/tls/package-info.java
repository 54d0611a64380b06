/** Trust in the certificates of servers, and native cryptography. */
@NullMarked
package io.mailraft.runtime.tls;

import org.jspecify.annotations.NullMarked;
