package io.mailraft.policy.hook;

import io.mailraft.api.log.DkimChoice;
import io.mailraft.api.log.DkimKey;
import io.mailraft.config.address.MailAddress;
import io.mailraft.mail.header.EditableHeaders;
import io.mailraft.plugin.Client;
import io.mailraft.plugin.HeaderSection;
import io.mailraft.plugin.Message;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Copy of a message for one call of a hook. The state is taken from it when the hook returns, so
 * that later changes have no effect.
 */
final class MessageView implements Message {
  /** No notifications about added recipients, because the sender does not know them (RFC 3461). */
  private static final String NEVER = "NEVER";

  private final HookMessage before;
  private final EditableHeaders headers;
  private final RecipientEdits recipients;
  private final RecipientEdits copies;
  private volatile String sender;
  private volatile HookDecision decision;

  MessageView(HookMessage before) {
    this.before = before;
    this.headers = before.headers().copy();
    this.sender = before.sender();
    this.decision = before.decision();
    this.recipients = new RecipientEdits(before.recipients());
    this.copies = new RecipientEdits(before.copies());
  }

  /** Returns the state with all changes so far. */
  HookMessage state() {
    return new HookMessage(
        before.id(),
        before.client(),
        sender,
        recipients.list(),
        before.recipientsMax(),
        headers.copy(),
        before.routes(),
        decision,
        copies.list());
  }

  @Override
  public String id() {
    return before.id();
  }

  @Override
  public Set<String> zones() {
    Set<String> zones = new LinkedHashSet<>();
    for (RecipientAddress recipient : recipients.list()) {
      zones.add(
          recipient
              .decision()
              .zone()
              .or(() -> before.decision().zone())
              .orElseGet(() -> before.routes().zone(recipient)));
    }
    return zones;
  }

  @Override
  public void note(String text) {
    decision = decision.withNote(text);
  }

  @Override
  public Client client() {
    return before.client();
  }

  @Override
  public String sender() {
    return sender;
  }

  @Override
  public void setSender(String address) {
    sender = address.isEmpty() ? "" : MailAddress.parse(address).text();
  }

  @Override
  public List<String> recipients() {
    return recipients.list().stream().map(RecipientAddress::address).toList();
  }

  @Override
  public void addRecipient(String address) {
    recipients.add(recipient(address, NEVER, "", HookDecision.NONE), before.recipientsMax());
  }

  @Override
  public void addBlindCopy(String address) {
    copies.add(recipient(address, NEVER, "", HookDecision.NONE), HookMessage.ADDED_RECIPIENTS_MAX);
  }

  @Override
  public void replaceRecipient(String address, String replacement) {
    RecipientAddress old = recipients.get(address);
    recipients.replace(
        address, recipient(replacement, old.conditions(), old.originalRecipient(), old.decision()));
  }

  @Override
  public void removeRecipient(String address) {
    recipients.remove(address);
  }

  @Override
  public void signWith(String domain, String selector) {
    if (selector.isEmpty()) {
      return;
    }
    decision =
        decision.withDkim(
            DkimChoice.newBuilder()
                .addKeys(
                    DkimKey.newBuilder()
                        .setDomainName(domain)
                        .setKeySelector(selector)
                        .setId(domain + "/" + selector))
                .build());
  }

  @Override
  public HeaderSection headers() {
    return headers;
  }

  private static RecipientAddress recipient(
      String address, String conditions, String original, HookDecision decision) {
    MailAddress read = MailAddress.parse(address);
    return new RecipientAddress(read.text(), read.domain(), conditions, original, decision);
  }
}
