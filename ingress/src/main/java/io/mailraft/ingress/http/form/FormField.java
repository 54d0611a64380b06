package io.mailraft.ingress.http.form;

import com.google.common.hash.Funnels;
import com.google.common.hash.Hasher;
import io.mailraft.ingress.compose.content.FieldValue;
import io.mailraft.mail.InputException;
import io.mailraft.mail.spool.SpoolFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Writer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/**
 * Field of a form. Usable until its spool file is closed.
 *
 * @param filename name of an uploaded file; empty if there is none
 * @param contentType value of Content-Type in a multipart form; empty if there is none
 * @param offset start of the decoded value in the spool file, in bytes
 * @param length length of the decoded value, in bytes
 */
public record FormField(
    String name, String filename, String contentType, SpoolFile spool, long offset, long length) {

  /** Returns the name for error messages: shortened, and without control characters. */
  public String path() {
    String quoted = InputException.quoted(name);
    return quoted.substring(1, quoted.length() - 1);
  }

  /** Returns a new stream of the value. */
  public InputStream open() {
    return spool.read(offset, length);
  }

  /** Returns the value as binary content. */
  public FieldValue binary() {
    return new FieldValue(path(), this::open);
  }

  /**
   * Returns the value as a text. Reads the whole value.
   *
   * @throws InputException if the value is not valid UTF-8
   */
  public FieldValue text() throws IOException {
    try {
      new InputStreamReader(open(), StandardCharsets.UTF_8.newDecoder())
          .transferTo(Writer.nullWriter());
    } catch (CharacterCodingException e) {
      InputException invalid = binary().invalid("is not valid UTF-8");
      invalid.initCause(e);
      throw invalid;
    }
    return binary();
  }

  /**
   * Adds the names, the value and the type of a file to a hash. The encoding of the form does not
   * change the hash.
   */
  public void addTo(Hasher hash) throws IOException {
    hash.putInt(name.length()).putUnencodedChars(name);
    hash.putInt(filename.length()).putUnencodedChars(filename);
    open().transferTo(Funnels.asOutputStream(hash.putLong(length)));
    if (!filename.isEmpty()) {
      hash.putInt(contentType.length()).putUnencodedChars(contentType);
    }
  }
}
