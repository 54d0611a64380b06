package io.mailraft.ingress.smtp.syntax;

/** Receiver of decoded content, without stuffed dots and terminator. */
@FunctionalInterface
public interface ContentSink {

  /** Processes the next bytes. The caller reuses the block after the call. */
  void content(byte[] block, int offset, int count);

  /** Called after the space that has replaced a CR without LF. */
  default void onBareCr() {}
}
