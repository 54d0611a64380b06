package io.mailraft.http.json;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * SHA-256 fingerprint of a JSON document, computed token by token. Whitespace, escapes and the
 * order of fields do not change the fingerprint.
 */
public final class RequestFingerprint {
  private static final int BLOCK_BYTES = 16 << 10;

  private final ArrayDeque<Level> levels = new ArrayDeque<>();
  private final MessageDigest digest = sha256();
  private byte[] result = new byte[0];

  /** An open object or list. */
  private static final class Level {
    private final boolean object;
    private final List<byte[]> members = new ArrayList<>();
    private byte[] name = new byte[0];

    /** Hash of the elements so far. The members of an object are sorted before they are hashed. */
    private final MessageDigest elements = sha256();

    Level(boolean object) {
      this.object = object;
    }

    byte[] end() {
      if (object) {
        members.sort(Arrays::compareUnsigned);
        elements.update((byte) '{');
        members.forEach(elements::update);
      } else {
        elements.update((byte) '[');
      }
      return elements.digest();
    }
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available in this JDK", e);
    }
  }

  void begin(boolean object) {
    levels.push(new Level(object));
  }

  void end() {
    value(levels.pop().end());
  }

  void name(String name) {
    levels.element().name = name.getBytes(StandardCharsets.UTF_8);
  }

  /** Adds a string in UTF-8. */
  void string(InputStream utf8) throws IOException {
    digest.update((byte) '"');
    byte[] block = new byte[BLOCK_BYTES];
    for (int count = utf8.read(block); count >= 0; count = utf8.read(block)) {
      digest.update(block, 0, count);
    }
    value(digest.digest());
  }

  void string(String text) {
    digest.update((byte) '"');
    digest.update(text.getBytes(StandardCharsets.UTF_8));
    value(digest.digest());
  }

  /** Adds a number, true, false or null as it is written. */
  void word(String text) {
    digest.update((byte) ' ');
    digest.update(text.getBytes(StandardCharsets.UTF_8));
    value(digest.digest());
  }

  private void value(byte[] hash) {
    Level level = levels.peek();
    if (level == null) {
      result = hash;
    } else if (level.object) {
      digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(level.name.length).flip());
      digest.update(level.name);
      digest.update(hash);
      level.members.add(digest.digest());
    } else {
      level.elements.update(hash);
    }
  }

  /**
   * Returns the fingerprint, 32 bytes.
   *
   * @throws IllegalStateException if the document is incomplete
   */
  public byte[] value() {
    if (result.length == 0) {
      throw new IllegalStateException("the document is incomplete");
    }
    return result.clone();
  }
}
