package io.mailraft.admin.check;

/**
 * DNS record that must be published for a DKIM key.
 *
 * @param name name of the record, without a dot at its end
 * @param text text to publish
 * @param signs whether mail is signed with the key
 */
public record ExpectedDkimRecord(String name, String text, boolean signs) {}
