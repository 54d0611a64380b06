/**
 * Database of a group's replica: tables of rows, written entry by entry.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.replication.store.Store} contains the rows that a state machine writes. {@link
 * io.mailraft.replication.store.RocksStore} implements it with RocksDB. Tests also use an
 * implementation in memory.
 *
 * <h2>Invariants</h2>
 *
 * A batch is applied completely or not at all, together with the position of its entry (I8). The
 * database has no write-ahead log, because the Raft log has that role. After a crash, the state of
 * the database is that of an earlier position.
 *
 * <p>Periodic maintenance does what RocksDB omits. {@link
 * io.mailraft.replication.store.TombstoneCompactor} rewrites tables in which most rows were
 * deleted. {@link io.mailraft.replication.store.SmallFileCompactor} merges the small files that
 * flushes create if rows arrive in the order of their keys.
 *
 * <h2>Threads</h2>
 *
 * One thread writes, and one runs the maintenance. Any number of threads can read, also while the
 * store is closed: their reads then fail.
 *
 * <h2>Failure</h2>
 *
 * Every error of a database is a {@link io.mailraft.replication.store.StoreException}, whose
 * message names the directory and says what to do. The replica stops. Each read of a file verifies
 * checksums.
 *
 * <h2>Security</h2>
 *
 * The files contain message bodies without encryption. Only the permissions of the data directory
 * protect them.
 *
 * <h2>Known limits</h2>
 *
 * In a table with single deletes, a put must not replace an existing row. RocksDB does not detect
 * this error. The store in memory does, so state machines are also tested with it. The visitor of a
 * scan must not close the store or the frozen state that it scans. RocksDB's background threads
 * belong to the process, so their number applies to all databases of the process.
 */
@NullMarked
package io.mailraft.replication.store;

import org.jspecify.annotations.NullMarked;
