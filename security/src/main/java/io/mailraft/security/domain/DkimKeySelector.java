package io.mailraft.security.dkim;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.mailraft.api.secrets.DkimKeyState;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.content.SigningKeySelector;
import io.mailraft.delivery.dkim.SigningKey;
import io.mailraft.mail.dkim.SigningPermission;
import io.mailraft.mail.dkim.SigningPermission.Scope;
import io.mailraft.mail.mime.UnsendableContentException;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.queue.control.KeyValueTable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Selector of the keys of a message: those that hooks have named for it, or else those of its
 * domain. Subdomains use the keys of their parent if they have none, which DMARC accepts (RFC 7489
 * 3.1.1). The {@link SigningPermission} of the message names the domain and limits all keys. The
 * content is never consulted, because strangers can write it (I12).
 *
 * <p>Keys are read on demand. The caches are small compared with a million domains. Thread-safe.
 */
public final class DkimKeySelector implements SigningKeySelector, KeyValueTable.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(DkimKeySelector.class);
  private static final int DOMAINS_MAX = 20_000;
  private static final int PROVIDED_MAX = 10_000;
  private static final String FORWARDED = "forwarded mail (SRS) is not signed for its From domain";

  private final DkimKeys keys;
  private final ProvidedKeys provided;
  private final Supplier<Optional<String>> secondDomain;
  private final Predicate<Claim> isForwarded;
  private final String node;
  private final Cache<String, DomainKeys> byDomain =
      Caffeine.newBuilder().maximumSize(DOMAINS_MAX).build();

  /** Number of changes, to find out whether one came while a domain was read. */
  private final AtomicLong changes = new AtomicLong();

  private final Cache<String, SigningKey> providedById =
      Caffeine.newBuilder()
          .maximumSize(PROVIDED_MAX)
          .expireAfterAccess(Duration.ofHours(1))
          .build();

  /**
   * Keys of a domain.
   *
   * @param signing keys that sign
   * @param isWaiting whether a key waits for its DNS record
   */
  private record DomainKeys(List<SigningKey> signing, boolean isWaiting) {}

  /**
   * Creates a selector.
   *
   * @param secondDomain returns the domain whose keys sign all messages in addition
   * @param isForwarded returns whether a delivery is forwarded mail
   * @param node name of this node
   */
  public DkimKeySelector(
      DkimKeys keys,
      ProvidedKeys provided,
      Supplier<Optional<String>> secondDomain,
      Predicate<Claim> isForwarded,
      String node) {
    this.isForwarded = isForwarded;
    this.node = node;
    this.keys = keys;
    this.provided = provided;
    this.secondDomain = secondDomain;
  }

  @Override
  public Selection select(Claim claim) throws IOException {
    SigningPermission permission = claim.message().signing();
    if (permission.scope() == Scope.NEVER) {
      return new Selection(List.of(), permission.reason());
    }
    boolean forwarded =
        permission.scope() == Scope.FORWARDED
            || (permission.scope() != Scope.ALWAYS && isForwarded.test(claim));
    if (forwarded && permission.ambiguous()) {
      return new Selection(List.of(), FORWARDED);
    }
    boolean signsForDomain = !forwarded && permission.scope() != Scope.OTHER_DOMAINS;
    try {
      List<SigningKey> selected = selectedByHooks(claim);
      selected.removeIf(
          key ->
              mayBeAligned(key.domain(), permission.domain())
                  && (forwarded || passesReservedParent(key, permission)));
      if (selected.isEmpty() && signsForDomain) {
        selected.addAll(closest(permission));
      }
      // An aligned signature of the provider would replace the one that the message must not get.
      boolean allowsAligned =
          permission.scope() == Scope.ALWAYS
              || (signsForDomain && permission.reservedParent().isEmpty());
      Optional<String> second =
          secondDomain
              .get()
              .filter(domain -> allowsAligned || !mayBeAligned(domain, permission.domain()));
      if (second.isPresent()
          && selected.stream().noneMatch(key -> key.domain().equals(second.get()))) {
        selected.addAll(of(second.get()).signing());
      }
      if (!selected.isEmpty()) {
        return new Selection(selected, "");
      }
      return new Selection(selected, forwarded ? FORWARDED : unsignedReason(permission));
    } catch (IOException e) {
      // Receivers would reject the message for good if it arrived without the signature.
      LOG.error("message deferred, DKIM key unusable id={}: {}", claim.messageId(), e.getMessage());
      throw new UnsendableContentException(
          SmtpReply.of(451, "4.3.5", "Node " + node + " cannot use a DKIM key: " + e.getMessage()));
    }
  }

  private List<SigningKey> selectedByHooks(Claim claim) throws IOException {
    List<SigningKey> selected = new ArrayList<>(2);
    for (String id : claim.message().signingKeys()) {
      int slash = id.indexOf('/');
      if (slash < 0) {
        provided(id).ifPresent(selected::add);
      } else {
        selected.add(stored(id.substring(0, slash), id.substring(slash + 1)));
      }
    }
    return selected;
  }

  /**
   * Returns whether an aligned key would sign a subdomain that the client has chosen below a domain
   * of other accounts. Hooks often select keys by header fields, which the client writes.
   */
  private static boolean passesReservedParent(SigningKey key, SigningPermission permission) {
    return permission.scope() == Scope.UNLESS_FORWARDED
        && !permission.reservedParent().isEmpty()
        && !keyDomains(permission).contains(key.domain());
  }

  /**
   * Returns whether DMARC can accept a signature of one domain for the other (RFC 7489 3.1.1).
   * Without the list of public suffixes, all domains with the same last two labels count.
   */
  private static boolean mayBeAligned(String first, String second) {
    return lastTwoLabels(first).equals(lastTwoLabels(second));
  }

  private static String lastTwoLabels(String domain) {
    return domain.substring(domain.lastIndexOf('.', domain.lastIndexOf('.') - 1) + 1);
  }

  /** Returns the domain of a message, and its parents below the reserved one. */
  private static List<String> keyDomains(SigningPermission permission) {
    List<String> domains = new ArrayList<>(2);
    Optional<String> name = Optional.of(permission.domain()).filter(domain -> !domain.isEmpty());
    while (name.isPresent() && !name.get().equals(permission.reservedParent())) {
      domains.add(name.get());
      name = DkimKeys.parent(name.get());
    }
    return domains;
  }

  /** Returns the signing keys of the domain, or else of its closest parent that has some. */
  private List<SigningKey> closest(SigningPermission permission) throws IOException {
    for (String domain : keyDomains(permission)) {
      List<SigningKey> found = of(domain).signing();
      if (!found.isEmpty()) {
        return found;
      }
    }
    return List.of();
  }

  /** Returns the key of a domain that a hook has selected. */
  private SigningKey stored(String domain, String selector) throws IOException {
    return of(domain).signing().stream()
        .filter(key -> key.selector().equals(selector))
        .findFirst()
        .orElseThrow(
            () ->
                new IOException(
                    "%s has no signing key with the selector %s, which a hook has selected; see \"mailraft dkim list\""
                        .formatted(domain, selector)));
  }

  private String unsignedReason(SigningPermission permission) throws IOException {
    if (permission.scope() == Scope.OTHER_DOMAINS) {
      return permission.reason();
    }
    if (permission.domain().isEmpty()) {
      return "no sender domain";
    }
    for (String domain : keyDomains(permission)) {
      if (of(domain).isWaiting()) {
        return "the key for " + domain + " waits for its DNS record";
      }
    }
    String missing = "no key for " + permission.domain();
    return permission.reservedParent().isEmpty()
        ? missing
        : missing + ", and " + permission.reservedParent() + " is reserved for other accounts";
  }

  private DomainKeys of(String domain) throws IOException {
    DomainKeys cached = byDomain.getIfPresent(domain);
    if (cached != null) {
      return cached;
    }
    long before = changes.get();
    List<SigningKey> read = new ArrayList<>(1);
    boolean isWaiting = false;
    for (DkimKey key : keys.of(domain)) {
      if (key.signs()) {
        read.add(keys.signingKey(key));
      }
      isWaiting |= key.stored().getState() == DkimKeyState.DKIM_KEY_WAITING;
    }
    DomainKeys result = new DomainKeys(List.copyOf(read), isWaiting);
    byDomain.put(domain, result);
    if (changes.get() != before) {
      byDomain.invalidate(domain);
    }
    return result;
  }

  private Optional<SigningKey> provided(String id) throws IOException {
    Optional<SigningKey> key = Optional.ofNullable(providedById.getIfPresent(id));
    if (key.isEmpty()) {
      key = provided.signingKey(id);
      key.ifPresent(read -> providedById.put(id, read));
    }
    return key;
  }

  @Override
  public void onChange(List<String> changed) {
    changes.incrementAndGet();
    changed.forEach(name -> byDomain.invalidate(name.substring(0, name.indexOf('/'))));
  }

  @Override
  public void onReplaced() {
    changes.incrementAndGet();
    byDomain.invalidateAll();
  }
}
