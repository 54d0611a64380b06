package io.mailraft.security.account;

import com.google.common.base.Splitter;
import com.google.common.collect.Sets;
import io.mailraft.config.node.AccessRight;
import io.mailraft.runtime.file.TextFiles;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Line of a users file: {@code name:hash} or {@code name:hash:rights}, for example {@code
 * alice:$2y$...:trustRouting,read}. {@code htpasswd -B} creates files of the same form.
 *
 * @param account name and rights
 * @param hash hash of the password
 */
public record UserEntry(Account account, PasswordHash hash) {
  private static final String TRUST_ROUTING = "trustRouting";
  private static final String ANY_DOMAIN = "anyDomain";

  /** Rights to the messages of all accounts. Every account can send. */
  private static final Set<AccessRight> RIGHTS = EnumSet.of(AccessRight.READ, AccessRight.OPERATE);

  /**
   * Parses a line; empty for a blank line or a comment.
   *
   * @throws IllegalArgumentException if the line is invalid; the message contains at most the name,
   *     because the rest of the line is secret
   */
  static Optional<UserEntry> parse(String line) {
    // Joined files have a byte order mark before each part.
    String text = TextFiles.withoutMark(line).strip();
    if (text.isEmpty() || text.startsWith("#")) {
      return Optional.empty();
    }
    List<String> parts = Splitter.on(':').splitToList(text);
    if (parts.size() < 2 || parts.size() > 3 || !Credentials.isName(parts.get(0))) {
      throw new IllegalArgumentException("expected name:hash or name:hash:rights");
    }
    try {
      List<String> words =
          parts.size() == 3 ? Splitter.on(',').splitToList(parts.get(2)) : List.of();
      return Optional.of(
          new UserEntry(
              account(parts.get(0), words, credential(parts.get(1))),
              PasswordHash.parse(parts.get(1))));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(parts.get(0) + ": " + e.getMessage(), e);
    }
  }

  /**
   * Returns a text that changes with the password. The hash itself must not leave this package,
   * because accounts are logged.
   */
  static String credential(String hash) {
    return "password " + Integer.toHexString(hash.hashCode());
  }

  /** Returns the hash in a valid line. */
  static String hashText(String line) {
    return Splitter.on(':').splitToList(line.strip()).get(1);
  }

  private static Account account(String name, List<String> words, String credential) {
    Set<AccessRight> rights = AccessRight.MANAGE.withIncluded();
    for (AccessRight right : RIGHTS) {
      if (words.contains(word(right))) {
        rights.add(right);
      }
    }
    boolean trustRouting = words.contains(TRUST_ROUTING);
    boolean anyDomain = words.contains(ANY_DOMAIN);
    if (words.size()
        != Sets.intersection(rights, RIGHTS).size()
            + (trustRouting ? 1 : 0)
            + (anyDomain ? 1 : 0)) {
      throw new IllegalArgumentException(
          "unknown or repeated right after the hash; expected a comma-separated list of: "
              + TRUST_ROUTING
              + ", "
              + RIGHTS.stream().map(UserEntry::word).collect(Collectors.joining(", "))
              + ", "
              + ANY_DOMAIN);
    }
    return new Account(
        name,
        trustRouting,
        rights,
        anyDomain ? AccountLimits.ANY_DOMAIN : AccountLimits.NONE,
        credential);
  }

  private static String word(AccessRight right) {
    return right.name().toLowerCase(Locale.ROOT);
  }

  String name() {
    return account.name();
  }
}
