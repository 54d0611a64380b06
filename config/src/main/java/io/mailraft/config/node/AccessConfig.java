package io.mailraft.config.node;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * Authentication of clients: the users file, and the limits of all logins. Applies to every
 * listener whose {@code auth} setting requires or accepts credentials.
 *
 * @param usersFile accounts with password hashes
 * @param loginCacheTime time for which a successful login is cached for the same client address
 * @param failuresPerAddress failed logins of one client address for one account within the window,
 *     before further ones are slowed down
 * @param failuresPerAccount failed logins for one account from all addresses within the window,
 *     before further ones are slowed down
 * @param failuresWithin length of the window
 * @param maxPasswordChecks maximum number of password hashes that are computed concurrently
 */
public record AccessConfig(
    Optional<Path> usersFile,
    Duration loginCacheTime,
    int failuresPerAddress,
    int failuresPerAccount,
    Duration failuresWithin,
    int maxPasswordChecks) {}
