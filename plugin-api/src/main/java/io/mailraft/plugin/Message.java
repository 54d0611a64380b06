package io.mailraft.plugin;

import java.util.List;
import java.util.Set;

/** Message that is being accepted. Changes apply to the message that is queued. */
public interface Message {

  /** Returns the id that the message gets in the queue. It does not change. */
  String id();

  /** Returns the client that submits the message. */
  Client client();

  /** Returns the reverse path without brackets; empty for the null sender. */
  String sender();

  /**
   * Replaces the reverse path.
   *
   * @throws IllegalArgumentException if the address is invalid
   */
  void setSender(String address);

  /** Returns the addresses of the recipients. The list does not change later. */
  List<String> recipients();

  /**
   * Adds a recipient, whom the account of the message can see. The header section does not change,
   * and the sender is not notified of failures.
   *
   * @throws IllegalArgumentException if the address is invalid, or there are too many recipients
   */
  void addRecipient(String address);

  /**
   * Adds a blind copy for the operator, for example for an archive. The account of the message
   * neither sees nor stops it, and {@link #recipients} does not list it. An address gets one copy,
   * also if it is a recipient.
   *
   * @throws IllegalArgumentException if the address is invalid, or there are too many copies
   */
  void addBlindCopy(String address);

  /**
   * Replaces the address of a recipient.
   *
   * @throws IllegalArgumentException if the new address is invalid, or the old one is no recipient
   */
  void replaceRecipient(String address, String replacement);

  /**
   * Removes a recipient.
   *
   * @throws IllegalArgumentException if the address is no recipient, or the only one
   */
  void removeRecipient(String address);

  /**
   * Returns the names of the zones that the recipients have according to the cluster document and
   * to earlier hooks. Changes of the header section have no effect on them yet.
   */
  Set<String> zones();

  /**
   * Selects the DKIM key that signs the message instead of those of its sender domain.
   *
   * @param domain signing domain
   * @param selector selector of a stored key of this domain. If there is no such key, the message
   *     is deferred when it is delivered. An empty selector has no effect
   */
  void signWith(String domain, String selector);

  /** Adds a note to the timeline of the message. It keeps ten notes of up to 300 characters. */
  void note(String text);

  /** Returns the header section. */
  HeaderSection headers();
}
