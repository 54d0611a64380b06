package io.mailraft.policy.scan;

import io.mailraft.plugin.Content;
import io.mailraft.plugin.Message;
import java.io.IOException;

/** Program that checks messages. Used by several threads at the same time. */
interface Scanner extends AutoCloseable {

  /**
   * Checks a message.
   *
   * @param edits gets the changes that the program requests
   * @throws IOException if the program is unavailable or returns no valid result
   * @throws InterruptedException if the deadline has passed
   */
  ScanResult scan(Message message, Content content, MessageEdits edits)
      throws IOException, InterruptedException;

  @Override
  default void close() {}
}
