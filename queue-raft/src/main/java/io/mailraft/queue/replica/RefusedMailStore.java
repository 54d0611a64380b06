package io.mailraft.queue.replica;

import com.google.common.base.Splitter;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.config.zone.RefusedMail;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.config.zone.ZoneSecurity;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.model.QueueException;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Replicated balances of the mail that fixed next hops have refused, by zone and host. */
public final class RefusedMailStore {
  /** The lines of a value are the port with the login, and the components of the balance. */
  private static final Namespace<String> NAMESPACE =
      Namespace.ofText("next-hop-refusals", EntryBackup.BACKUP_OMITTED);

  private final KeyValueStore entries;

  public RefusedMailStore(KeyValueStore entries) {
    this.entries = entries;
  }

  /** Returns the balance of a host; empty if it has refused no mail of this port and login. */
  public Optional<RefusedMail> read(ZoneConfig zone, String host) {
    return entries.value(NAMESPACE, key(zone, host)).flatMap(value -> parse(zone, value));
  }

  /**
   * Changes the balance of a host, waits for the commit if it differs, and returns the new one.
   *
   * @throws QueueException if the control group has no majority
   */
  public Optional<RefusedMail> update(
      ZoneConfig zone, String host, UnaryOperator<Optional<RefusedMail>> change)
      throws QueueException {
    return entries
        .update(
            NAMESPACE,
            key(zone, host),
            before ->
                change
                    .apply(before.flatMap(value -> parse(zone, value)))
                    .map(balance -> format(zone, balance)))
        .after()
        .flatMap(value -> parse(zone, value));
  }

  private static String key(ZoneConfig zone, String host) {
    return zone.name() + ' ' + host;
  }

  private static String account(ZoneConfig zone) {
    String user = zone.security().login().map(ZoneSecurity.Login::user).orElse("");
    return zone.port() + " " + user.replace('\n', ' ');
  }

  private static String format(ZoneConfig zone, RefusedMail balance) {
    return Stream.of(
            account(zone),
            balance.waiting(),
            balance.waitingSinceMillis(),
            balance.refusedMillis(),
            balance.acceptedMillis(),
            balance.doubtfulUntilMillis(),
            balance.reply().replace('\n', ' '))
        .map(Object::toString)
        .collect(Collectors.joining("\n"));
  }

  private static Optional<RefusedMail> parse(ZoneConfig zone, String value) {
    List<String> lines = Splitter.on('\n').splitToList(value);
    if (!lines.getFirst().equals(account(zone))) {
      return Optional.empty();
    }
    return Optional.of(
        new RefusedMail(
            Integer.parseInt(lines.get(1)),
            Long.parseLong(lines.get(2)),
            Long.parseLong(lines.get(3)),
            Long.parseLong(lines.get(4)),
            Long.parseLong(lines.get(5)),
            lines.get(6)));
  }
}
