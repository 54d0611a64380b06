/** Limits on HTTP connections, as handlers of Netty's pipeline (I13). */
@NullMarked
package io.mailraft.http.connection;

import org.jspecify.annotations.NullMarked;
