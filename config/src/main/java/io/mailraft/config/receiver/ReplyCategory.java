package io.mailraft.config.receiver;

/** What a host refuses, and why. */
public enum ReplyCategory implements RuleTrigger {
  /** There is no such mailbox. */
  RECIPIENT_UNKNOWN,
  /** The mailbox has no space. */
  MAILBOX_FULL,
  /** The mailbox exists, but is disabled or not used any more. */
  INACTIVE,
  /** The content looks like spam. */
  SPAM_CONTENT,
  /** The source address is on a blocklist or has a bad reputation. */
  IP_BLOCKLISTED,
  /** A domain of the sender, or a link, is on a blocklist or has a bad reputation. */
  DOMAIN_REPUTATION,
  /** SPF, DKIM or DMARC failed or is missing. */
  AUTHENTICATION,
  /** Too many messages, connections or recipients in some time. */
  RATE_LIMITED,
  /** The host accepts the mail later from the same source. */
  GREYLISTED,
  /** The host has a temporary problem of its own. */
  TEMPORARY_SYSTEM,
  /** DNS records or routes of the recipient or the sender domain are wrong, or mail loops. */
  ROUTING_DNS,
  /** The message exceeds a size limit. */
  MESSAGE_TOO_LARGE,
  /** The host does not accept a command, an address or the form of the message. */
  PROTOCOL_ERROR,
  /** The host requires TLS. */
  TLS_REQUIRED,
  /** A rule of the receiver: relaying, a block list of the recipient, a virus. */
  POLICY,
  /** The source address has no PTR record, or its HELO name is wrong. */
  SENDER_DNS,
  /** Any other reason. */
  OTHER,
  /** No receiver refuses: a node cannot use the DKIM key that must sign the message. */
  SIGNING_FAILED
}
