package io.mailraft.mail.mime;

import java.io.ByteArrayOutputStream;

/** Streaming encoder of the content of one MIME part. Gets lines in pieces of any length. */
interface PartEncoder {

  /** Encodes a piece of a line, without the CRLF at its end. */
  void text(byte[] bytes, int offset, int count, ByteArrayOutputStream out);

  /** Encodes the end of a line. */
  void lineEnd(ByteArrayOutputStream out);

  /**
   * Ends the part.
   *
   * @param atBoundary whether a boundary follows; the last line end then belongs to the boundary
   */
  void end(boolean atBoundary, ByteArrayOutputStream out);
}
