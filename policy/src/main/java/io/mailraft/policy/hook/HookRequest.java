package io.mailraft.policy.hook;

/**
 * Form fields of a call of the message hook.
 *
 * @param from reverse path without brackets; empty for the null sender
 * @param origin IP address of the client
 * @param originhost IP address of the client in brackets
 * @param transhost client's name from EHLO or HELO
 * @param transtype protocol, such as ESMTPSA or HTTP
 * @param user authenticated user; empty if none
 */
public record HookRequest(
    String from,
    String origin,
    String originhost,
    String transhost,
    String transtype,
    String user) {}
