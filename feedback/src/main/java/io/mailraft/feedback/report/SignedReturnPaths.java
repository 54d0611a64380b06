package io.mailraft.feedback.report;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.CurrentSettings;
import io.mailraft.config.feedback.ReportSettings;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.ReturnPaths;
import io.mailraft.mail.dkim.SigningPermission;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.security.secrets.GeneratedKey;
import io.mailraft.security.secrets.SecretStore;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Return paths that identify deliveries (VERP), signed with a key that all nodes share.
 *
 * <p>The key is a secret of the cluster. It is created when the cluster document first has the
 * section {@code reports}. While this node cannot read the key, mail has its original senders.
 *
 * <p>The domain of a return path is fixed when the message is accepted. Greylisting needs the same
 * sender in each attempt, and event loops cannot read the database.
 */
public final class SignedReturnPaths implements ReturnPaths {
  /** Name of the secret with the key. */
  static final String SECRET = "return-path-key";

  private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();

  /** Validity from the time at which the message was to be sent. Complaints can take weeks. */
  private static final int VALID_DAYS = 60;

  /** Part of a token that fits into a line of a header (RFC 5322 2.1.1). */
  private static final int WORD_CHARS = 76;

  private final CurrentSettings document;
  private final GeneratedKey key;
  private final InstantSource clock;
  private final Predicate<Claim> isForwarded;

  /**
   * @param document current cluster document; empty before the node has read one
   */
  public SignedReturnPaths(
      CurrentSettings document,
      SecretStore secrets,
      InstantSource clock,
      Predicate<Claim> isForwarded) {
    this.isForwarded = isForwarded;
    this.document = document;
    this.key =
        new GeneratedKey(
            secrets, SECRET, "mail has no signed return paths, so reports cannot be assigned");
    this.clock = clock;
  }

  /** Starts to watch the key. The node must have joined its cluster. */
  public void start(PeriodicTasks tasks) {
    refresh();
    tasks.every(
        "return-path-key",
        GeneratedKey.REFRESH_INTERVAL,
        GeneratedKey.REFRESH_INTERVAL,
        this::refresh);
  }

  /** Reads or creates the key, if the cluster document needs it. */
  public void refresh() {
    if (document.get().flatMap(ClusterDocumentSettings::reports).isPresent()) {
      key.refresh(true);
    }
  }

  @Override
  public Optional<String> of(Claim claim) {
    Optional<ReportSettings> current = document.get().flatMap(now -> settings(now, claim.zone()));
    if (current.isEmpty() || claim.message().sender().isEmpty()) {
      return Optional.empty();
    }
    Optional<String> own = ownDomain(claim);
    // A return path of the operator could let a foreign From address pass DMARC.
    if (own.isEmpty() && claim.message().signing().foreignFrom()) {
      return Optional.empty();
    }
    return localPart(claim).map(local -> local + '@' + own.orElse(current.get().domain()));
  }

  /**
   * The identifier begins with the local part of the return path, also for mail that has none. A
   * semicolon and a {@link ComplaintToken} follow, except for a blind copy, which counts for no
   * account.
   */
  @Override
  public Optional<String> identifier(Claim claim) {
    Optional<String> local = localPart(claim);
    Optional<byte[]> sealing = key.get();
    if (local.isEmpty() || sealing.isEmpty() || claim.isCopy()) {
      return local;
    }
    String token = ComplaintToken.of(claim).seal(sealing.get());
    return Optional.of(
        local.get() + "; " + String.join(" ", Splitter.fixedLength(WORD_CHARS).split(token)));
  }

  private Optional<String> localPart(Claim claim) {
    Optional<byte[]> signing = key.get();
    if (signing.isEmpty()
        || document.get().flatMap(ClusterDocumentSettings::reports).isEmpty()
        || claim.isProbe()
        || claim.message().isReport()) {
      return Optional.empty();
    }
    // All attempts have the same return path, because greylisting hosts compare it.
    // The wait for a later time, for a release or for the end of an outage is no part of the age.
    long ageNanos = System.nanoTime() - claim.message().bornNanos() - claim.uncounted().toNanos();
    long bornMillis = clock.millis() - TimeUnit.NANOSECONDS.toMillis(ageNanos);
    ReturnPath path =
        new ReturnPath(
            MessageId.parse(claim.messageId()),
            claim.seq(),
            (int) (bornMillis / DAY_MILLIS) + VALID_DAYS);
    return Optional.of(path.sign(signing.get()));
  }

  /**
   * Forwarded mail does not get the return path of its From domain, because SPF for it is worth a
   * signature. Neither does a blind copy, because the account controls the DNS of that domain.
   */
  private Optional<String> ownDomain(Claim claim) {
    SigningPermission permission = claim.message().signing();
    return Optional.of(permission.returnPathDomain())
        .filter(domain -> !domain.isEmpty() && !claim.isCopy())
        .filter(_ ->
            permission.right().namesDomain()
                || !(permission.forwarded() || isForwarded.test(claim)));
  }

  /** Returns the settings for mail of a zone; empty if it keeps its senders. */
  private static Optional<ReportSettings> settings(ClusterDocumentSettings document, String zone) {
    return document
        .reports()
        .filter(reports ->
            Optional.ofNullable(document.zones().get(zone)).filter(reports::includes).isPresent());
  }

  /** Result of the check of an address. */
  enum Validity {
    VALID,
    /** The signature is wrong, or there is none. */
    FORGED,
    EXPIRED,
    /** This node does not have the key. */
    UNKNOWN
  }

  Validity check(String localPart) {
    if (!ReturnPath.PATTERN.matcher(localPart).matches()) {
      return Validity.FORGED;
    }
    Optional<byte[]> verifying = key.get();
    if (verifying.isEmpty()) {
      return Validity.UNKNOWN;
    }
    return ReturnPath.verify(localPart, verifying.get())
        .map(path -> isExpired(path) ? Validity.EXPIRED : Validity.VALID)
        .orElse(Validity.FORGED);
  }

  private boolean isExpired(ReturnPath path) {
    return clock.millis() / DAY_MILLIS > path.lastDay();
  }

  /**
   * Returns the content of an identifier or local part; empty if it is forged or has expired.
   *
   * @throws QueueException if the text may be valid, but this node does not have the key now
   */
  Optional<ReturnPath> verify(String identifier) throws QueueException {
    int end = identifier.indexOf(';');
    String local = end < 0 ? identifier : identifier.substring(0, end);
    Optional<byte[]> current = key.get();
    if (current.isEmpty()
        && document.get().flatMap(ClusterDocumentSettings::reports).isPresent()
        && ReturnPath.PATTERN.matcher(AsciiCase.lower(local)).matches()) {
      throw new QueueException(
          QueueException.Reason.BUSY, "reports cannot be checked now, send it later");
    }
    return current
        .flatMap(verifying -> ReturnPath.verify(local, verifying))
        .filter(path -> !isExpired(path));
  }

  /** Returns the token in an identifier; empty if it has none for this delivery. */
  Optional<ComplaintToken> token(String identifier, ReturnPath path) {
    String text =
        CharMatcher.whitespace().removeFrom(identifier.substring(identifier.indexOf(';') + 1));
    return key.get()
        .flatMap(opening -> ComplaintToken.open(text, opening))
        .filter(token -> token.message().equals(path.message()) && token.seq() == path.seq());
  }
}
