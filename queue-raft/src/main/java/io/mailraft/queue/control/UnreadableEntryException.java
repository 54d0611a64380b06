package io.mailraft.queue.control;

/** The value of an entry of the key-value store does not have the form of its namespace. */
public final class UnreadableEntryException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  UnreadableEntryException(String namespace, String key, Exception cause) {
    super("entry " + key + " of " + namespace + " is damaged", cause);
  }
}
