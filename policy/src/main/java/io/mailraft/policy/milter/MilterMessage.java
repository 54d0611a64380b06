package io.mailraft.policy.milter;

import java.net.InetAddress;
import java.util.List;
import java.util.Map;

/**
 * Client and envelope of a message for a milter.
 *
 * @param clientName DNS name of the client, or its address in brackets
 * @param clientAddress IP address of the client
 * @param helo name from EHLO or HELO; empty if none
 * @param sender reverse path without brackets; empty for the null sender
 * @param recipients addresses without brackets
 * @param macros Sendmail macros by name, such as {@code i} and <code>{auth_authen}</code>
 */
public record MilterMessage(
    String clientName,
    InetAddress clientAddress,
    String helo,
    String sender,
    List<String> recipients,
    Map<String, String> macros) {}
