package io.mailraft.events.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.CharMatcher;
import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import io.mailraft.queue.shard.row.StoredTexts;
import io.mailraft.runtime.text.AsciiCase;
import java.util.HexFormat;

/**
 * Replaces the local parts of addresses by keyed hashes (HMAC-SHA256, RFC 2104). Without the key,
 * nobody can test whether a log has an address.
 */
final class AddressHashes {
  private static final int HASH_BYTES = 16;
  private static final int TEXT_CHARS_MAX = StoredTexts.OUTCOME_CHARS_MAX;

  /** Characters that end an address in a reply. */
  private static final CharMatcher DELIMITER =
      CharMatcher.whitespace().or(CharMatcher.anyOf("<>()[],;:"));

  private static final CharMatcher PUNCTUATION = CharMatcher.anyOf(".'\"");

  private final HashFunction hmac;

  AddressHashes(byte[] key) {
    this.hmac = Hashing.hmacSha256(key);
  }

  /** Returns an address with its local part replaced; an empty text for the null sender. */
  String address(String address) {
    if (address.isEmpty()) {
      return "";
    }
    String lower = AsciiCase.lower(address);
    int at = lower.lastIndexOf('@');
    return HexFormat.of().formatHex(hmac.hashString(lower, UTF_8).asBytes(), 0, HASH_BYTES)
        + (at < 0 ? "" : lower.substring(at));
  }

  /**
   * Returns a text in which each word with an at sign, also as in a URL, is replaced like an
   * address. The result is shortened like a stored reply, because hashes are longer than words.
   *
   * @param known addresses that the text can quote. Their local parts are removed if they are
   *     several words
   */
  String text(String original, String... known) {
    String text = original.replace("%40", "@");
    if (text.indexOf('@') < 0) {
      return text;
    }
    for (String address : known) {
      String local = address.substring(0, address.lastIndexOf('@') + 1);
      if (DELIMITER.matchesAnyOf(local)) {
        text = text.replace(local, "@").replace(local.replace("\"", ""), "@");
      }
    }
    StringBuilder result = new StringBuilder();
    for (int start = 0; start < text.length() && result.length() <= TEXT_CHARS_MAX; ) {
      int found = DELIMITER.indexIn(text, start);
      int end = found < 0 ? text.length() : found;
      String word = text.substring(start, end);
      result.append(word.indexOf('@') < 0 ? word : address(PUNCTUATION.trimFrom(word)));
      result.append(text, end, Math.min(end + 1, text.length()));
      start = end + 1;
    }
    return StoredTexts.shortened(result.toString(), TEXT_CHARS_MAX);
  }
}
