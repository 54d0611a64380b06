package io.mailraft.delivery;

/**
 * List to which a message belongs, and from which its recipients can unsubscribe.
 *
 * @param name name of the list, which is unique within the account
 * @param ownFields whether the content has its own List-Unsubscribe field, so that none is added
 */
public record MailingList(String name, boolean ownFields) {}
