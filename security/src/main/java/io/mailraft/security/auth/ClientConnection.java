package io.mailraft.security.auth;

import java.net.InetAddress;

/**
 * Open connection of a listener.
 *
 * @param client address of the client, or of its proxy if the listener knows no other
 * @param closer closes the connection without a reply; does not block, and can run on any thread
 */
public record ClientConnection(InetAddress client, Runnable closer) {}
