package io.mailraft.security.domain;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.mailraft.api.secrets.StoredDkimKey;
import io.mailraft.config.value.DomainName;
import io.mailraft.delivery.dkim.SigningKey;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.control.UnreadableEntryException;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.security.secrets.SealedEntries;
import io.mailraft.security.secrets.SecretsKey;
import io.mailraft.security.secrets.SecretsKeyAgreement;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * DKIM keys that the operator's application returns with its decision about a message. Each key is
 * stored once, and messages contain only its id. Thread-safe.
 */
public final class ProvidedKeys {
  private static final Logger LOG = LoggerFactory.getLogger(ProvidedKeys.class);
  private static final Namespace<StoredDkimKey> NAMESPACE =
      SealedEntries.PROVIDED_DKIM_KEY.namespace();
  private static final int IDS_MAX = 100_000;
  private static final int ID_BYTES = 16;

  /** Time after which the entry of a key in use is written again, to show that it is in use. */
  private static final Duration RENEWED_AFTER = Duration.ofDays(30);

  /** Longer than a message can wait: a year of delay, and a month of attempts. */
  private static final Duration UNUSED_MAX = Duration.ofDays(450);

  private final SecretsKey secretsKey;
  private final SecretsKeyAgreement agreement;
  private final KeyValueStore entries;
  private final InstantSource clock;

  /** Ids of keys that are stored and do not need a renewal soon. */
  private final Cache<String, Boolean> known =
      Caffeine.newBuilder().maximumSize(IDS_MAX).expireAfterWrite(Duration.ofDays(1)).build();

  /** Creates the table. */
  public ProvidedKeys(
      SecretsKey secretsKey,
      SecretsKeyAgreement agreement,
      KeyValueStore entries,
      InstantSource clock) {
    this.secretsKey = secretsKey;
    this.agreement = agreement;
    this.entries = entries;
    this.clock = clock;
  }

  /**
   * Stores a private key in PEM format, and returns the reference to it. Its id is empty if the key
   * cannot be stored now.
   *
   * @throws IOException if the key or a name is invalid; the message contains nothing of the key
   */
  public io.mailraft.api.log.DkimKey store(String domainName, String keySelector, String pem)
      throws IOException {
    Optional<String> domain = DomainName.of(domainName);
    Optional<String> selector = DomainName.selector(keySelector);
    if (domain.isEmpty() || selector.isEmpty()) {
      throw new IOException("dkim.keys: invalid domainName or keySelector");
    }
    return io.mailraft.api.log.DkimKey.newBuilder()
        .setDomainName(domain.get())
        .setKeySelector(selector.get())
        .setId(write(domain.get(), selector.get(), pem))
        .build();
  }

  private String write(String domain, String selector, String pem) throws IOException {
    String id = id(domain + "/" + selector + "/" + pem);
    if (known.getIfPresent(id) != null) {
      return id;
    }
    Optional<Row<StoredDkimKey>> row = entries.get(NAMESPACE, id);
    long oldest = clock.millis() - RENEWED_AFTER.toMillis();
    try {
      if (row.isEmpty()) {
        DkimKeyPair pair = DkimKeyPair.parse(pem);
        Optional<String> problem = agreement.problem();
        if (problem.isPresent()) {
          LOG.warn("DKIM key of a hook not stored domain={}: {}", domain, problem.get());
          return "";
        }
        StoredDkimKey stored =
            StoredDkimKey.newBuilder()
                .setDomain(domain)
                .setSelector(selector)
                .setAlgorithm(pair.algorithm().keyType())
                .setPrivateKey(secretsKey.seal(bound(id), pair.privateKey()))
                .setRecord(pair.record())
                .setCreatedMillis(clock.millis())
                .build();
        entries.put(NAMESPACE, id, stored);
      } else if (row.get().writtenMillis() < oldest) {
        var _ = entries.write(List.of(row.get().renewal()));
      }
    } catch (IllegalArgumentException e) {
      throw new IOException("dkim.keys: " + e.getMessage());
    } catch (QueueException e) {
      LOG.warn("DKIM key of a hook not stored domain={}: {}", domain, e.getMessage());
      return row.isPresent() ? id : "";
    }
    known.put(id, true);
    return id;
  }

  private static String id(String text) {
    try {
      byte[] hash = MessageDigest.getInstance("SHA-256").digest(text.getBytes(UTF_8));
      return HexFormat.of().formatHex(hash, 0, ID_BYTES);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  private static String bound(String id) {
    return SealedEntries.PROVIDED_DKIM_KEY.bound(id);
  }

  /**
   * Returns a key for signing; empty if it is not stored.
   *
   * @throws IOException if this node cannot decrypt it
   */
  Optional<SigningKey> signingKey(String id) throws IOException {
    Optional<Row<StoredDkimKey>> row = entries.get(NAMESPACE, id);
    if (row.isEmpty()) {
      return Optional.empty();
    }
    StoredDkimKey stored;
    try {
      stored = row.get().value();
    } catch (UnreadableEntryException e) {
      throw new IOException("stored DKIM key " + id + " is damaged", e);
    }
    byte[] pkcs8 = secretsKey.open(bound(id), stored.getPrivateKey());
    return Optional.of(new DkimKey(stored).withPrivateKey(pkcs8));
  }

  /**
   * Deletes keys on one page that no message can need any more.
   *
   * @param after last id of the previous page; empty: first page
   * @return last id of this page; empty after the last page
   */
  String deleteUnused(String after, int limit) throws QueueException {
    List<Row<StoredDkimKey>> page = entries.list(NAMESPACE, "", after, limit);
    long oldest = clock.millis() - UNUSED_MAX.toMillis();
    entries.deleteUnchanged(
        page.stream().filter(row -> row.writtenMillis() < oldest).map(Row::deletion));
    return page.size() < limit ? "" : page.getLast().key();
  }
}
