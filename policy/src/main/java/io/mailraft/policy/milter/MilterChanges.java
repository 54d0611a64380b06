package io.mailraft.policy.milter;

import java.io.IOException;

/**
 * Receiver of the changes that a milter requests at the end of a message. They apply only if the
 * milter accepts the message afterwards.
 */
public interface MilterChanges {

  /** Adds a field at the end of the header section. */
  void addHeader(String name, String value) throws IOException;

  /**
   * Inserts a field.
   *
   * @param index place in the complete section as the message is sent, where 0 is the {@code
   *     Received} field of this host
   */
  void insertHeader(int index, String name, String value) throws IOException;

  /**
   * Changes a field.
   *
   * @param index place among the fields with this name; the first is 1
   * @param value new value; empty to delete the field
   */
  void changeHeader(int index, String name, String value) throws IOException;

  /** Adds the next part of a new body, which replaces the old one. */
  void replaceBody(byte[] part) throws IOException;

  /** Replaces the sender, written as a path with or without brackets. */
  void changeSender(String path) throws IOException;

  /** Adds a recipient, written as a path with or without brackets. */
  void addRecipient(String path) throws IOException;

  /** Removes a recipient, written as a path with or without brackets. */
  void removeRecipient(String path) throws IOException;

  /** Holds the message. */
  void quarantine(String reason) throws IOException;
}
