package io.mailraft.ingress.submission;

import io.mailraft.config.value.HostNames;
import io.mailraft.plugin.Client;
import io.mailraft.policy.hook.HookChain;
import io.mailraft.policy.hook.HookDecision;
import io.mailraft.policy.hook.HookException;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.tls.TlsParameters;
import java.net.InetAddress;
import java.util.Optional;

/**
 * Client that submits a message.
 *
 * @param origin IP address of the client
 * @param name DNS name of the client, if a proxy has sent it; otherwise empty
 * @param helo client's name from EHLO or HELO
 * @param protocol protocol name, such as ESMTPSA or HTTP
 * @param user authenticated account or named user in the form of {@link
 *     io.mailraft.queue.model.MessageOwner}; empty if none
 * @param tls TLS version and cipher; empty without TLS
 * @param trusted whether the client may select the zone with X-Sending-Zone
 * @param rights rights and limits of the account, or of clients without one
 */
public record ClientInfo(
    InetAddress origin,
    String name,
    String helo,
    String protocol,
    String user,
    String tls,
    boolean trusted,
    SenderRights rights) {

  /** Returns the client's address as text. */
  String originText() {
    return HostNames.addressText(origin);
  }

  /** Returns the client's name, or its address in brackets. No name is looked up in DNS. */
  String originHost() {
    return name.isEmpty() ? "[" + originText() + "]" : name;
  }

  /** Returns the client in the form for plugins. */
  public Client forHooks(String listener) {
    Optional<Client.Tls> session =
        TlsParameters.of(tls).map(used -> new Client.Tls(used.version(), used.cipher()));
    return new Client(listener, origin, protocol, helo, AccountIds.userName(user), session);
  }

  /**
   * Calls the hooks for a sender of this client.
   *
   * @param sender reverse path from the client
   * @param smtpUtf8 whether the message may have non-ASCII addresses
   * @param before decision about the connection
   * @throws HookException if the sender is refused
   */
  public HookDecision checkSender(
      HookChain hooks, String listener, String sender, boolean smtpUtf8, HookDecision before)
      throws HookException {
    return hooks.sender(forHooks(listener), originHost(), sender, smtpUtf8, before);
  }
}
