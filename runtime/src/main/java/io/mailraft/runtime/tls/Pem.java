package io.mailraft.runtime.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.CharMatcher;
import io.mailraft.runtime.file.TextFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;

/**
 * Reader of PEM as people paste and join it. Libraries need the strict form, while RFC 7468 allows
 * white space around each line.
 */
public final class Pem {
  private static final String BEGIN = "-----BEGIN ";

  /** Joined files have a byte order mark before each part. */
  private static final CharMatcher BLANK =
      CharMatcher.whitespace().or(CharMatcher.anyOf(TextFiles.MARK));

  private Pem() {}

  /** Returns a text in the strict form, in which each block begins on a line of its own. */
  public static String strict(String text) {
    return text.replace(BEGIN, "\n" + BEGIN)
        .lines()
        .map(BLANK::trimFrom)
        .filter(line -> !line.isEmpty())
        .collect(Collectors.joining("\n", "", "\n"));
  }

  /** Returns the strict form of a file. The text between its blocks can have any encoding. */
  public static String read(Path file) throws IOException {
    return strict(new String(Files.readAllBytes(file), UTF_8));
  }

  /**
   * Like {@link #read}, for libraries that also accept DER: a file without a block is unchanged.
   */
  public static InputStream open(Path file) throws IOException {
    byte[] content = Files.readAllBytes(file);
    String text = new String(content, UTF_8);
    return new ByteArrayInputStream(text.contains(BEGIN) ? strict(text).getBytes(UTF_8) : content);
  }
}
