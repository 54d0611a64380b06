package io.mailraft.runtime.task;

/**
 * Exception that also occurs for a moment in a healthy cluster, for example during an election, or
 * while a snapshot replaces a database. {@link PeriodicTasks} logs it only if it lasts.
 */
public interface TemporaryFailure {}
