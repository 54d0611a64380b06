package io.mailraft.delivery;

import io.mailraft.config.value.ListNames;

/**
 * List to which a message belongs.
 *
 * @param name name of the list, which is unique within the account; {@link ListNames#ANY} if only
 *     header fields show that the message is mail of a list
 * @param ownFields whether no List-Unsubscribe field is added, because the content has its own or
 *     the list has no name
 */
public record MailingList(String name, boolean ownFields) {}
