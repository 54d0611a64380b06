package io.mailraft.policy.srs;

import io.mailraft.config.address.MailDomain;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.CurrentSettings;
import io.mailraft.config.rewriting.SrsSettings;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.policy.srs.SrsAddress.Reversed;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.security.secrets.SecretStore;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Envelope senders of forwarded mail, with the keys of the cluster. Thread-safe; lookups never
 * block.
 *
 * <p>The lock is held while the keys are refreshed. Lookups do not take it.
 */
public final class SrsSenders {
  private static final Logger LOG = LoggerFactory.getLogger(SrsSenders.class);
  private static final Duration KEY_CHECK_INTERVAL = Duration.ofSeconds(2);

  private final CurrentSettings document;
  private final SecretStore secrets;
  private final InstantSource clock;

  /** Keys that are valid; the first one signs. Empty while one of them cannot be read. */
  private volatile List<byte[]> keys = List.of();

  private final ForgeryLimiter forgeries = new ForgeryLimiter(System::nanoTime);

  private String lastProblem = "";

  /**
   * @param document current cluster document; empty before the node has read one
   */
  public SrsSenders(CurrentSettings document, SecretStore secrets, InstantSource clock) {
    this.document = document;
    this.secrets = secrets;
    this.clock = clock;
  }

  /** Returns the senders by one document, with its keys as they are now. */
  public static SrsSenders of(
      ClusterDocumentSettings document, SecretStore secrets, InstantSource clock) {
    SrsSenders senders = new SrsSenders(() -> Optional.of(document), secrets, clock);
    senders.refresh();
    return senders;
  }

  /** Starts to watch the keys. The node must have joined its cluster. */
  public void start(PeriodicTasks tasks) {
    refresh();
    tasks.every("srs-keys", KEY_CHECK_INTERVAL, KEY_CHECK_INTERVAL, this::refresh);
  }

  /** Reads the keys again. Blocks for reads of the local database. */
  public synchronized void refresh() {
    List<byte[]> read = new ArrayList<>();
    String problem = "";
    for (String name : settings().map(SrsSettings::secrets).orElse(List.of())) {
      try {
        Optional<byte[]> secret = secrets.get(name);
        secret.ifPresent(read::add);
        problem = secret.isEmpty() ? "there is no secret " + name : problem;
      } catch (IOException | RuntimeException e) {
        problem = String.valueOf(e.getMessage());
      }
    }
    keys = problem.isEmpty() ? List.copyOf(read) : List.of();
    if (!problem.isEmpty() && !problem.equals(lastProblem)) {
      LOG.warn(
          "forwarded mail is deferred, because a key of rewriting.srs is missing: {}", problem);
    }
    lastProblem = problem;
  }

  private Optional<SrsSettings> settings() {
    return document.get().flatMap(current -> current.rewriting().srs());
  }

  /** Envelope sender of a message on its way to a receiver. */
  public sealed interface Sender {
    /** The sender stays as it is. */
    record Original() implements Sender {}

    /**
     * The sender is replaced.
     *
     * @param address new sender
     */
    record Rewritten(String address) implements Sender {}

    /** This node cannot read the keys now. */
    record Unavailable() implements Sender {}
  }

  private static final Sender ORIGINAL = new Sender.Original();
  private static final Sender UNAVAILABLE = new Sender.Unavailable();

  /**
   * Returns the envelope sender for mail of a zone.
   *
   * @param sender original sender; empty for the null sender
   */
  public Sender forward(String sender, String zone) {
    Optional<SrsSettings> srs =
        sender.isEmpty()
            ? Optional.empty()
            : document.get().flatMap(current -> settings(current, zone));
    if (srs.isEmpty()) {
      return ORIGINAL;
    }
    Optional<String> domain = MailDomain.ofAddress(sender);
    if (domain.isEmpty() || srs.get().isOwn(domain.get())) {
      return ORIGINAL;
    }
    List<byte[]> signing = keys;
    if (signing.isEmpty()) {
      return UNAVAILABLE;
    }
    return SrsAddress.forward(sender, signing.getFirst(), clock.instant())
        .<Sender>map(local -> new Sender.Rewritten(local + '@' + srs.get().domain()))
        .orElse(ORIGINAL);
  }

  /**
   * Returns whether mail comes from outside and is forwarded. That includes a sender that an
   * earlier host has rewritten, and one that stays because it is too long or because the zone has
   * signed return paths.
   *
   * @param sender original sender; empty for the null sender
   */
  public boolean isForwarded(String sender, String zone) {
    if (sender.isEmpty()) {
      return false;
    }
    return hasSrsForm(sender)
        || document
            .get()
            .filter(current -> current.forwards(MailDomain.ofAddress(sender).orElse(""), zone))
            .isPresent();
  }

  /** Returns whether an address has the form of the scheme, at any domain. */
  public static boolean hasSrsForm(String address) {
    int start = address.startsWith("\"") ? 1 : 0;
    return SrsAddress.isSrs(address.substring(start, Math.max(start, address.lastIndexOf('@'))));
  }

  private static Optional<SrsSettings> settings(ClusterDocumentSettings document, String name) {
    Optional<ZoneConfig> zone = Optional.ofNullable(document.zones().get(name));
    return document.rewriting().srs().filter(srs -> zone.filter(srs::includes).isPresent());
  }

  /** Recipient of mail that arrives at the domain of the scheme. */
  public sealed interface Recipient {
    /** The address does not belong to the scheme. */
    record Other() implements Recipient {}

    /**
     * The address is valid.
     *
     * @param address original sender, or the first forwarder
     */
    record Original(String address) implements Recipient {}

    /**
     * The address is not valid now.
     *
     * @param code SMTP reply code
     * @param forged whether its hash is wrong
     */
    record Refused(int code, String enhancedCode, String text, boolean forged)
        implements Recipient {}
  }

  private static final Recipient OTHER = new Recipient.Other();
  private static final Recipient NO_KEY =
      new Recipient.Refused(
          451, "4.3.0", "The address cannot be checked now, try again later", false);
  private static final Recipient FORGED =
      new Recipient.Refused(550, "5.1.1", "No such forwarded sender", true);
  private static final Recipient EXPIRED =
      new Recipient.Refused(550, "5.1.1", "The address of the forwarded sender has expired", false);
  private static final Recipient LIMITED =
      new Recipient.Refused(451, "4.7.0", "Too many forged addresses, try again later", false);

  /** Returns the limit of guesses, which also counts forged return paths. */
  public ForgeryLimiter forgeries() {
    return forgeries;
  }

  /** Returns who gets mail to an address that a client has named. Counts a forged address. */
  public Recipient check(String address, InetAddress client) {
    Recipient recipient = reverse(address);
    if (!recipient.equals(OTHER)
        && settings().filter(SrsSettings::acceptShortHashes).isPresent()
        && SrsAddress.hasShortHash(address)
        && !forgeries.admitsShortHash(client)) {
      return LIMITED;
    }
    if (recipient.equals(FORGED)) {
      forgeries.count(client);
    }
    return recipient;
  }

  /** Returns who gets mail to an address that has passed {@link #check}. */
  public Recipient reverse(String address) {
    Optional<SrsSettings> srs =
        settings()
            .filter(current -> MailDomain.ofAddress(address).equals(Optional.of(current.domain())));
    String local = address.substring(0, Math.max(0, address.lastIndexOf('@')));
    if (srs.isEmpty() || !SrsAddress.isSrs(local)) {
      return OTHER;
    }
    List<byte[]> valid = keys;
    if (valid.isEmpty()) {
      return NO_KEY;
    }
    return switch (SrsAddress.reverse(
        local, valid, srs.get().acceptShortHashes(), clock.instant())) {
      case Reversed.Original original -> new Recipient.Original(original.address());
      case Reversed.Forged _ -> FORGED;
      case Reversed.Expired _ -> EXPIRED;
    };
  }

  /** Returns whether a domain is the one of the scheme. */
  public boolean isSrsDomain(String domain) {
    return settings().filter(srs -> srs.domain().equals(domain)).isPresent();
  }
}
