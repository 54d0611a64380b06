/**
 * Authentication and access control of listeners.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.security.auth.Authenticator} verifies credentials with the accounts of the
 * cluster, the users file or hooks. {@link io.mailraft.security.account.AccountStore} changes the
 * accounts of the cluster, and {@link io.mailraft.security.account.ClusterAccounts} is the copy
 * that logins use. {@link io.mailraft.security.auth.ConsoleSessions} are those of the web console.
 * {@link io.mailraft.security.account.Account} is the result and is attached to the HTTP request or
 * SMTP session. {@link io.mailraft.security.auth.TlsIdentity} is a listener's certificate. {@code
 * AccessControl} holds all of them for a node.
 *
 * <h2>Invariants</h2>
 *
 * If the users file or the hook cannot be used, clients get a temporary error and are never
 * authenticated. If a changed users file is invalid, the previous content stays in use. Only
 * successful logins are cached, and a change of the account or users file invalidates them.
 *
 * <h2>Threads</h2>
 *
 * Password hashes are computed on a few platform threads, and hooks are called on their own
 * threads. Virtual threads watch files, read changed accounts and write the times of logins.
 *
 * <h2>Failure</h2>
 *
 * Only 401 and 403 of the hook count as a failed login. After several failed calls, most calls are
 * skipped for a few seconds. An invalid users file or certificate prevents the start; a later
 * change to an invalid one is logged.
 *
 * <h2>Security</h2>
 *
 * Passwords are neither stored nor logged. Cached logins are HMACs with a key of the process.
 * Failed logins are counted by client network and account in tables of limited size, and {@link
 * io.mailraft.security.auth.LoginLimiter} delays further attempts before the cache is read. Unknown
 * accounts take as much time as known ones. Hashes above a cost limit are rejected.
 *
 * <h2>Known limits</h2>
 *
 * Each node counts failed logins for itself. Passwords are compared as UTF-8 without SASLprep. A
 * node without a connection to the majority continues with the accounts that it knows. A client
 * that shares its address with an account can find out with some hundred failed logins that the
 * account logs in from there.
 */
@NullMarked
package io.mailraft.security.auth;

import org.jspecify.annotations.NullMarked;
