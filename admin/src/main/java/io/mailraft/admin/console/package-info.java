/**
 * Web console at {@code /} of the HTTP listener.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.admin.console.ConsoleFiles} serves the page and its JavaScript modules, which
 * are among the resources of this package. There is no build step: browsers load the modules as
 * they are. {@code app.js} is the start; {@code pages} has one module per page. The pages use only
 * the documented HTTP API.
 *
 * <h2>Security</h2>
 *
 * The files contain no data of the cluster, so clients without an account can load them. The
 * Content-Security-Policy allows no inline code and no other hosts. Text from clients and remote
 * hosts is shown only by the component {@code Text} or the function {@code clean} in {@code ui.js}.
 */
@NullMarked
package io.mailraft.admin.console;

import org.jspecify.annotations.NullMarked;
