/** Socket of an SMTP client: timeouts, TLS and the PROXY protocol. */
@NullMarked
package io.mailraft.ingress.smtp.socket;

import org.jspecify.annotations.NullMarked;
