package io.mailraft.demo;

/**
 * State of a session at the time when a {@link SinkScript} selects an action.
 *
 * @param stage current stage
 * @param argument argument of the command, see {@link SessionStage}; empty if the stage has none
 * @param connection number of the connection, counted from 1 over the life of the sink
 * @param openConnections number of open connections that have not sent QUIT, including this one
 * @param transaction number of MAIL commands on this connection so far, including the current one
 * @param secure whether the connection is encrypted
 */
public record SessionPoint(
    SessionStage stage,
    String argument,
    long connection,
    int openConnections,
    int transaction,
    boolean secure) {}
