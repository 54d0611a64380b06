/** Connections through proxies that own the address of a source, and the health of the proxies. */
@NullMarked
package io.mailraft.delivery.proxy;

import org.jspecify.annotations.NullMarked;
