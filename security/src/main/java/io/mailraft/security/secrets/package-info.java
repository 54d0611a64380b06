/**
 * Secrets of the cluster: passwords and private keys.
 *
 * <p>They are stored in the control group, encrypted with {@link
 * io.mailraft.security.secrets.SecretsKey}, which every node reads from a file. Logs, snapshots and
 * backups of the data directory contain only encrypted secrets. A secret is bound to its name: if
 * somebody exchanges two stored values, both become unreadable. Secrets never appear in log lines,
 * exceptions, replies of the admin API, the cluster document or messages.
 */
@NullMarked
package io.mailraft.security.secrets;

import org.jspecify.annotations.NullMarked;
