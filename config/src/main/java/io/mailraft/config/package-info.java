/**
 * Typed settings of a node and of its cluster: defaults, parsing and validation.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.config.ConfigLoader} merges {@link io.mailraft.config.ConfigSources}: {@code
 * mailraft.yaml}, {@code conf.d/*.yaml} and environment variables. The result is a {@link
 * io.mailraft.config.MailraftConfig}, or a list of all problems, each with its file and line and
 * the expected value. {@link io.mailraft.config.document.ClusterDocumentYaml} does the same for the
 * cluster document, which the control group stores as text. {@code mailraft.yaml} accepts the same
 * keys to define the initial cluster document. There is no separate schema: a key is known because
 * a reader requests it.
 *
 * <h2>Invariants</h2>
 *
 * A {@code MailraftConfig} from {@code ConfigLoader} needs no further check: every number is in its
 * range, the node is one of its peers, the zone {@code default} exists, and nothing listens or
 * connects beyond loopback without the setting that makes it safe. No two zones have an equal
 * routing key. The first cluster document has the meaning of the merged sources. A text keeps its
 * meaning and its comments when its {@code version} is removed or inserted. Each default is defined
 * once, in a reader, and a test asserts each one.
 *
 * <h2>Threads</h2>
 *
 * Records are immutable. A load runs in the caller's thread and shares no state.
 *
 * <h2>Failure</h2>
 *
 * Every invalid file results in a {@link io.mailraft.config.problem.ConfigException}. A file is
 * never partly applied.
 *
 * <h2>Security</h2>
 *
 * The operator writes the file, but its size is limited nevertheless: 4 MiB, 10 levels, no anchors,
 * no aliases, no tags, no Java types. SMTP and HTTP beyond loopback need {@code allow} or accounts,
 * and TLS if they accept passwords. Raft beyond loopback needs {@code cluster.tls}. The admin port
 * stays on loopback. Loopback is recognized by spelling, without a DNS lookup. Messages quote text
 * of the file shortened and without control characters.
 *
 * <h2>Known limits</h2>
 *
 * TLS files are checked for existence, not for their content. A record that is built in code, not
 * by the loader, is not checked. A duplicate key is reported at its second occurrence, whose value
 * is not read.
 */
@NullMarked
package io.mailraft.config;

import org.jspecify.annotations.NullMarked;
