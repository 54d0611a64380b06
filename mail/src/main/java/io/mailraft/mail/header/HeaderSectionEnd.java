package io.mailraft.mail.header;

/**
 * Search for the empty line after a header section, in content that arrives in chunks. An instance
 * serves one search and belongs to one thread.
 */
public final class HeaderSectionEnd {
  /** Bytes of the current line so far; -1 if that line is not empty. */
  private int emptyBytes;

  /**
   * Searches the next bytes.
   *
   * @param from offset of the first byte
   * @param to offset after the last byte
   * @return offset of the body in this array; -1 if the section continues
   */
  public int find(byte[] chunk, int from, int to) {
    for (int i = from; i < to; i++) {
      if (chunk[i] != '\n') {
        emptyBytes = emptyBytes == 0 && chunk[i] == '\r' ? 1 : -1;
      } else if (emptyBytes < 0) {
        emptyBytes = 0;
      } else {
        emptyBytes++;
        return i + 1;
      }
    }
    return -1;
  }

  /** Returns the length of the empty line that {@link #find} has found: 2 for CRLF, 1 for LF. */
  public int emptyLineBytes() {
    return emptyBytes;
  }
}
