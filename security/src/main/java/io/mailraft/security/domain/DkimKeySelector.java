package io.mailraft.security.domain;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.CurrentSettings;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.content.SigningKeySelector;
import io.mailraft.delivery.dkim.SigningKey;
import io.mailraft.mail.dkim.SigningPermission;
import io.mailraft.mail.dkim.SigningPermission.Right;
import io.mailraft.mail.mime.UnsendableContentException;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.security.account.DomainOwners.Ownership;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Selector of the keys of a delivery, by the rule in docs/operate/dkim.md (I12). A key of a domain
 * needs both the {@link SigningPermission} of the message and the present right of its sender. The
 * content is never consulted, because strangers can write it. Thread-safe.
 */
public final class DkimKeySelector implements SigningKeySelector {
  private static final Logger LOG = LoggerFactory.getLogger(DkimKeySelector.class);
  private static final int PROVIDED_MAX = 10_000;
  private static final String FORWARDED = "forwarded mail (SRS) is not signed for its From domain";

  private final DomainStore domains;
  private final DkimKeys keys;
  private final ProvidedKeys provided;
  private final FeedbackIds feedbackIds;
  private final CurrentSettings document;
  private final Predicate<Claim> isForwarded;
  private final Predicate<String> hasAnyDomain;
  private final String node;
  private final Cache<String, SigningKey> providedById =
      Caffeine.newBuilder()
          .maximumSize(PROVIDED_MAX)
          .expireAfterAccess(Duration.ofHours(1))
          .build();

  /**
   * Creates a selector.
   *
   * @param isForwarded returns whether a delivery is forwarded mail
   * @param hasAnyDomain returns whether the account with an id can use all domains now
   * @param node name of this node
   */
  public DkimKeySelector(
      Domains domains,
      ProvidedKeys provided,
      FeedbackIds feedbackIds,
      CurrentSettings document,
      Predicate<Claim> isForwarded,
      Predicate<String> hasAnyDomain,
      String node) {
    this.domains = domains.store();
    this.keys = domains.keys();
    this.provided = provided;
    this.feedbackIds = feedbackIds;
    this.document = document;
    this.isForwarded = isForwarded;
    this.hasAnyDomain = hasAnyDomain;
    this.node = node;
  }

  /** Returns whether the sender of a message has a right to a domain now. */
  private boolean hasRight(SigningPermission permission, String account, Optional<Domain> domain) {
    return switch (permission.right()) {
      case NEVER, NONE -> false;
      // A customer can have got the domain after the message was accepted, or own its parent.
      case TRUSTED ->
          document.get().filter(ClusterDocumentSettings::untrustedAccounts).isEmpty()
              || domain.isEmpty()
              || domain.get().ownership().isOfOperator()
              || domain.get().id().equals(permission.domainId());
      case GRANTED ->
          domain
              .filter(found -> found.isActive() && found.id().equals(permission.domainId()))
              .isPresent();
      case OWNER, ANY_DOMAIN ->
          domain.filter(found -> found.ownership().includes(account)).isPresent()
              || hasAnyDomain.test(account);
    };
  }

  /** Returns whether the sender of a message has a right to the domain that covers a name. */
  public boolean hasRight(SigningPermission permission, String account, String name) {
    Optional<Domain> found = domains.covering(name).stream().findFirst();
    return (found.isEmpty() && permission.right() == Right.GRANTED)
        ? name.equals(permission.domain())
        : hasRight(permission, account, found);
  }

  /**
   * Returns the domains that cover the name in a permission, the closest one first, as far as the
   * sender has a right to them.
   */
  private List<Domain> usable(Claim claim) {
    SigningPermission permission = claim.message().signing();
    return domains.covering(permission.domain()).stream()
        .limit(permission.foreignFrom() ? 1 : Long.MAX_VALUE)
        .takeWhile(domain -> hasRight(permission, account(claim), Optional.of(domain)))
        .toList();
  }

  private static String account(Claim claim) {
    return claim.flow().sender().submitter();
  }

  private boolean isForwarded(Claim claim) {
    SigningPermission permission = claim.message().signing();
    return !permission.right().namesDomain() && (permission.forwarded() || isForwarded.test(claim));
  }

  /**
   * Refuses mail whose From domain has another owner now. Needs no private key.
   *
   * @throws UnsendableContentException if the message must not be sent
   */
  public void checkOwner(Claim claim) throws UnsendableContentException {
    SigningPermission permission = claim.message().signing();
    // Without a signature, such mail could still pass SPF for the new owner.
    if (!permission.domainId().isEmpty()
        && usable(claim).isEmpty()
        && domains.find(permission.domain()).filter(Ownership::active).isPresent()) {
      throw new UnsendableContentException(
          SmtpReply.of(550, "5.7.1", "The From domain has another owner now"));
    }
  }

  @Override
  public Selection select(Claim claim) throws IOException {
    checkOwner(claim);
    SigningPermission permission = claim.message().signing();
    ClusterDocumentSettings settings = document.get().orElse(ClusterDocumentSettings.NONE);
    if (!settings.identity(claim.zone()).signs()) {
      return new Selection(List.of(), "the zone has dkim: false");
    }
    if (permission.right() == Right.NEVER) {
      return new Selection(List.of(), permission.reason());
    }
    try {
      return select(claim, permission, settings.dkimProvider());
    } catch (IOException e) {
      // Receivers would reject the message permanently if it arrived without the signature.
      LOG.error("message deferred, DKIM key unusable id={}: {}", claim.messageId(), e.getMessage());
      throw new UnsendableContentException(
          SmtpReply.of(451, "4.3.5", "Node " + node + " cannot use a DKIM key: " + e.getMessage()));
    }
  }

  private Selection select(Claim claim, SigningPermission permission, Optional<String> provider)
      throws IOException {
    boolean forwarded = isForwarded(claim);
    List<Domain> usable = forwarded ? List.of() : usable(claim);
    List<SigningKey> selected =
        permission.foreignFrom() ? new ArrayList<>() : selectedByHooks(claim);
    selected.removeIf(key -> forwarded && mayBeAligned(key.domain(), permission));
    for (Domain domain : usable) {
      if (selected.isEmpty()) {
        selected.addAll(signing(domain));
      }
    }
    Optional<Domain> second =
        provider
            .flatMap(this::named)
            .filter(domain ->
                !permission.foreignFrom()
                    && selected.stream().noneMatch(key -> key.domain().equals(domain.name()))
                    && (!mayBeAligned(domain.name(), permission)
                        || (!forwarded
                            && hasRight(permission, account(claim), permission.domain()))));
    if (second.isPresent()) {
      selected.addAll(signing(second.get()));
    }
    if (!selected.isEmpty()) {
      return new Selection(
          selected,
          "",
          provider
              .filter(name -> selected.stream().anyMatch(key -> key.domain().equals(name)))
              .map(name -> feedbackIds.of(claim.message().tag(), account(claim), name))
              .orElse(""));
    }
    return new Selection(
        selected, forwarded ? FORWARDED : unsignedReason(permission.domain(), usable));
  }

  private Optional<Domain> named(String name) {
    return domains.covering(name).stream().filter(domain -> domain.name().equals(name)).findFirst();
  }

  private List<SigningKey> signing(Domain domain) throws IOException {
    List<SigningKey> signing = new ArrayList<>(1);
    for (DkimKey key : domain.keys()) {
      if (key.signs()) {
        signing.add(keys.signingKey(domain, key));
      }
    }
    return signing;
  }

  private List<SigningKey> selectedByHooks(Claim claim) throws IOException {
    List<SigningKey> selected = new ArrayList<>(2);
    for (String id : claim.message().signingKeys()) {
      int slash = id.indexOf('/');
      if (slash < 0) {
        provided(id).filter(key -> maySelect(claim, key.domain())).ifPresent(selected::add);
      } else if (maySelect(claim, id.substring(0, slash))) {
        selected.add(stored(id.substring(0, slash), id.substring(slash + 1)));
      }
    }
    return selected;
  }

  /**
   * A hook acts for the operator, but often selects keys by header fields, which the client writes.
   */
  private boolean maySelect(Claim claim, String name) {
    return domains
            .find(name)
            .map(found ->
                (found.active() && found.accounts().isEmpty()) || found.includes(account(claim)))
            .orElse(true)
        || hasRight(claim.message().signing(), account(claim), name);
  }

  /**
   * Returns whether DMARC can accept a signature of a domain for a message (RFC 7489 3.1.1).
   * Receivers have different lists of public suffixes, so all domains with the same last two labels
   * count.
   */
  private static boolean mayBeAligned(String signer, SigningPermission message) {
    return message.ambiguous() || lastTwoLabels(signer).equals(lastTwoLabels(message.domain()));
  }

  private static String lastTwoLabels(String domain) {
    return domain.substring(domain.lastIndexOf('.', domain.lastIndexOf('.') - 1) + 1);
  }

  /** Returns the key of a domain that a hook has selected. */
  private SigningKey stored(String name, String selector) throws IOException {
    Domain domain = named(name).orElseGet(() -> Domain.removed(name));
    return keys.signingKey(
        domain,
        domain
            .key(selector)
            .filter(DkimKey::signs)
            .orElseThrow(() ->
                new IOException(
                    "%s has no signing key with the selector %s, which a hook has selected; see \"mailraft domain list\""
                        .formatted(name, selector))));
  }

  private String unsignedReason(String name, List<Domain> usable) {
    if (name.isEmpty()) {
      return "no sender domain";
    }
    if (usable.isEmpty() && domains.find(name).isPresent()) {
      return "the sender does not own " + name + ", or did not when the message was accepted";
    }
    return usable.stream()
        .filter(domain -> domain.keys().stream().anyMatch(DkimKey::waits))
        .findFirst()
        .map(domain -> "the key for " + domain.name() + " waits for its DNS record")
        .orElse("no key for " + name);
  }

  private Optional<SigningKey> provided(String id) throws IOException {
    Optional<SigningKey> key = Optional.ofNullable(providedById.getIfPresent(id));
    if (key.isEmpty()) {
      key = provided.signingKey(id);
      key.ifPresent(read -> providedById.put(id, read));
    }
    return key;
  }
}
