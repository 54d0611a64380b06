package io.mailraft.security.domain;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import com.google.common.base.Strings;
import com.google.common.hash.Hashing;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.CurrentSettings;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.security.secrets.GeneratedKey;
import io.mailraft.security.secrets.SecretStore;
import java.util.Optional;

/**
 * Values of the field Feedback-ID: {@code ACCOUNT.TAG:ACCOUNT:PROVIDER}. Gmail shows a complaint
 * rate for each part, and counts equal parts together. So the tag includes its account. Recipients
 * can read the field, so it has keyed hashes in place of tags and login names. Thread-safe.
 */
public final class FeedbackIds {
  private static final String SECRET = "feedback-id-key";
  private static final String NO_ACCOUNT = "none";
  private static final CharMatcher PLAIN =
      CharMatcher.inRange('a', 'z').or(CharMatcher.inRange('0', '9'));
  private static final int HASH_CHARS = 12;

  /** Gmail requires a last part of this length. */
  private static final int PROVIDER_CHARS_MIN = 5;

  private static final int PROVIDER_CHARS_MAX = 15;

  private final CurrentSettings document;
  private final GeneratedKey key;

  public FeedbackIds(CurrentSettings document, SecretStore secrets) {
    this.document = document;
    this.key = new GeneratedKey(secrets, SECRET, "the field Feedback-ID lacks its hashes");
  }

  /** Reads the key, and creates it if mail gets the field. */
  public void refresh() {
    key.refresh(document.get().flatMap(ClusterDocumentSettings::dkimProvider).isPresent());
  }

  /**
   * Returns the value for a message. Without the key, it lacks the hashes, because mail must not
   * wait for statistics.
   *
   * @param tag empty if the message has none
   * @param accountId empty if the message has no account
   * @param provider signing domain of the provider
   */
  String of(String tag, String accountId, String provider) {
    String account = ofAccount(accountId);
    String sender = Ascii.truncate(PLAIN.retainFrom(provider), PROVIDER_CHARS_MAX, "");
    return ofTag(account, tag).map(part -> part + ':').orElse("")
        + account
        + ':'
        + Strings.padEnd(sender, PROVIDER_CHARS_MIN, '0');
  }

  /** Returns the part for the account with an id. */
  public String ofAccount(String id) {
    String random = id.substring(id.indexOf(':') + 1);
    if (id.isEmpty()) {
      return NO_ACCOUNT;
    }
    return id.contains(":") && !random.isEmpty() && PLAIN.matchesAllOf(random)
        ? random
        : hash("account " + id).orElse(NO_ACCOUNT);
  }

  /**
   * Returns the part for a tag; empty without a tag or the key. The hash covers the account, so
   * that one customer cannot find the tags of another one by trying them.
   *
   * @param account result of {@link #ofAccount}
   */
  public Optional<String> ofTag(String account, String tag) {
    return tag.isEmpty()
        ? Optional.empty()
        : hash("tag " + account + ' ' + AsciiCase.lower(tag)).map(hash -> account + '.' + hash);
  }

  private Optional<String> hash(String text) {
    // After a restart, claims can arrive before the first refresh.
    return key.get()
        .or(key::read)
        .map(bytes ->
            Hashing.hmacSha256(bytes).hashString(text, UTF_8).toString().substring(0, HASH_CHARS));
  }
}
