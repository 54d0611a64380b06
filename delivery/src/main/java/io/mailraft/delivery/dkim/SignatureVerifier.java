package io.mailraft.delivery.dkim;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.google.common.hash.Hashing;
import com.google.common.primitives.Bytes;
import com.google.common.primitives.Longs;
import io.mailraft.config.value.DomainName;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.mail.dkim.BodyHashes;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.mail.header.HeaderFields.Field;
import io.mailraft.runtime.task.ComputePool;
import io.mailraft.runtime.text.AsciiCase;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.Signature;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.X509EncodedKeySpec;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.xbill.DNS.Type;

/**
 * Verifier of the DKIM signatures of certain domains (RFC 6376 6, RFC 8463). Thread-safe.
 *
 * <p>A signature does not count if it uses SHA-1 or an RSA key of less than 1,024 bits (RFC 8301),
 * or covers only a part of the body, because anybody could append to that part.
 */
public final class SignatureVerifier {
  /** Limit of the signatures of a message for which a key is looked up (I13). */
  private static final int SIGNATURES_MAX = 4;

  private static final int FIELD_BYTES_MAX = 8 << 10;
  private static final int RSA_BITS_MIN = 1024;

  /** Start of the SubjectPublicKeyInfo of an Ed25519 key (RFC 8410 4). */
  private static final byte[] ED25519_PREFIX = HexFormat.of().parseHex("302a300506032b6570032100");

  private final KeyLookup keys;
  private final InstantSource clock;

  /** Source of the published keys. */
  @FunctionalInterface
  public interface KeyLookup {
    /**
     * Returns the TXT records of a name; none if it does not exist.
     *
     * @throws IOException if the lookup has failed temporarily
     */
    List<String> texts(String name) throws IOException;
  }

  /** Signature that fits the body, and whose tags are acceptable. */
  @SuppressWarnings("ArrayRecordComponent") // Candidates are never compared.
  private record Candidate(String keyName, KeyAlgorithm algorithm, byte[] signed, String value) {}

  public SignatureVerifier(KeyLookup keys, InstantSource clock) {
    this.keys = keys;
    this.clock = clock;
  }

  /** Returns a verifier with the keys in the DNS. */
  public static SignatureVerifier of(DnsResolver dns, InstantSource clock) {
    return new SignatureVerifier(
        name -> {
          DnsResolver.Answer answer = dns.lookup(name, Type.TXT).join();
          if (answer instanceof DnsResolver.Answer.Failed(String detail)) {
            throw new IOException("cannot look up " + name + ": " + detail);
          }
          return DnsResolver.texts(answer);
        },
        clock);
  }

  /**
   * Returns whether one of some domains has signed a message. Blocks for the lookups of their keys.
   *
   * @param domains A-labels in lower case; subdomains do not count
   * @throws IOException if no signature is valid, and the key of one cannot be looked up now
   */
  public boolean isSignedBy(Set<String> domains, HeaderFields header, BodyHashes body)
      throws IOException {
    Optional<IOException> failure = Optional.empty();
    for (Candidate candidate :
        ComputePool.SHARED.run("signature", () -> candidates(domains, header, body))) {
      try {
        if (keys.texts(candidate.keyName()).stream()
            .limit(SIGNATURES_MAX)
            .anyMatch(record -> isValid(candidate, record))) {
          return true;
        }
      } catch (IOException e) {
        failure = Optional.of(e);
      }
    }
    if (failure.isPresent()) {
      throw failure.get();
    }
    return false;
  }

  private List<Candidate> candidates(Set<String> domains, HeaderFields header, BodyHashes body) {
    List<Candidate> candidates = new ArrayList<>();
    for (Field field : header) {
      if (candidates.size() < SIGNATURES_MAX
          && field.hasName("dkim-signature")
          && field.end() - field.start() <= FIELD_BYTES_MAX) {
        candidate(domains, header, field, body).ifPresent(candidates::add);
      }
    }
    return candidates;
  }

  private Optional<Candidate> candidate(
      Set<String> domains, HeaderFields header, Field field, BodyHashes body) {
    Map<String, String> tags = tags(field.value(ISO_8859_1));
    String domain = AsciiCase.lower(tags.getOrDefault("d", ""));
    Optional<String> selector = DomainName.selector(tags.getOrDefault("s", ""));
    Optional<KeyAlgorithm> algorithm =
        Stream.of(KeyAlgorithm.values())
            .filter(known -> AsciiCase.equal(known.tag(), tags.getOrDefault("a", "")))
            .findFirst();
    String forms = AsciiCase.lower(tags.getOrDefault("c", "simple"));
    List<String> names = Splitter.on(':').splitToList(AsciiCase.lower(tags.getOrDefault("h", "")));
    Long expiry = Longs.tryParse(tags.getOrDefault("x", String.valueOf(Long.MAX_VALUE)));
    if (!domains.contains(domain)
        || selector.isEmpty()
        || algorithm.isEmpty()
        || !tags.getOrDefault("v", "").equals("1")
        || !names.contains("from")
        || expiry == null
        || expiry < clock.instant().getEpochSecond()
        || !body.hash(forms.endsWith("/relaxed")).equals(tags.get("bh"))) {
      return Optional.empty();
    }
    return Optional.of(
        new Candidate(
            PublicKeyRecord.name(domain, selector.get()),
            algorithm.get(),
            signedBytes(header, field, names, forms.startsWith("relaxed")),
            tags.getOrDefault("b", "")));
  }

  /** Returns the values of a tag list without white space; none if a tag is repeated (3.2). */
  private static Map<String, String> tags(String list) {
    Map<String, String> tags = new HashMap<>();
    for (String tag : Splitter.on(';').split(CharMatcher.anyOf(" \t\r\n").removeFrom(list))) {
      int equals = tag.indexOf('=');
      if (equals > 0 && tags.put(tag.substring(0, equals), tag.substring(equals + 1)) != null) {
        return Map.of();
      }
    }
    return Collections.unmodifiableMap(tags);
  }

  /** Returns the named fields, and then the signature without the value of its tag b (3.7). */
  private static byte[] signedBytes(
      HeaderFields header, Field signature, List<String> names, boolean relaxed) {
    Map<String, Deque<Field>> unused = new HashMap<>();
    names.forEach(name -> unused.put(name, new ArrayDeque<>()));
    for (Field field : header) {
      Deque<Field> instances = unused.get(field.lowerCaseName());
      if (instances != null && field.start() != signature.start()) {
        instances.add(field);
      }
    }
    ByteArrayOutputStream signed = new ByteArrayOutputStream();
    for (String name : names) {
      Optional.ofNullable(unused.get(name))
          .map(Deque::pollLast)
          .ifPresent(field -> {
            write(field, text(header, field.valueStart(), field.end()), header, relaxed, signed);
            signed.writeBytes(new byte[] {'\r', '\n'});
          });
    }
    List<String> tags = new ArrayList<>();
    for (String tag :
        Splitter.on(';').split(text(header, signature.valueStart(), signature.end()))) {
      int equals = tag.indexOf('=');
      tags.add(
          equals > 0 && tag.substring(0, equals).strip().equals("b")
              ? tag.substring(0, equals + 1)
              : tag);
    }
    write(signature, String.join(";", tags), header, relaxed, signed);
    return signed.toByteArray();
  }

  /** Returns a range of a section without its last CRLF, with a character for each byte. */
  private static String text(HeaderFields header, int start, int end) {
    String text = new String(header.section(), start, end - start, ISO_8859_1);
    return text.endsWith("\r\n") ? text.substring(0, text.length() - 2) : text;
  }

  private static void write(
      Field field, String value, HeaderFields header, boolean relaxed, ByteArrayOutputStream to) {
    byte[] bytes = value.getBytes(ISO_8859_1);
    if (relaxed) {
      DkimSigner.canonicalize(field.lowerCaseName(), bytes, 0, bytes.length, to);
    } else {
      to.write(header.section(), field.start(), field.valueStart() - field.start());
      to.writeBytes(bytes);
    }
  }

  private static boolean isValid(Candidate candidate, String record) {
    KeyAlgorithm algorithm = candidate.algorithm();
    boolean isRsa = algorithm == KeyAlgorithm.RSA;
    Map<String, String> tags = tags(record);
    try {
      byte[] published = Base64.getDecoder().decode(tags.getOrDefault("p", ""));
      PublicKey key =
          KeyFactory.getInstance(algorithm.keyFactory())
              .generatePublic(
                  new X509EncodedKeySpec(
                      isRsa ? published : Bytes.concat(ED25519_PREFIX, published)));
      if (!tags.getOrDefault("k", "rsa").equals(algorithm.keyType())
          || (key instanceof RSAPublicKey rsa && rsa.getModulus().bitLength() < RSA_BITS_MIN)) {
        return false;
      }
      Signature engine = Signature.getInstance(algorithm.engine());
      engine.initVerify(key);
      engine.update(
          isRsa ? candidate.signed() : Hashing.sha256().hashBytes(candidate.signed()).asBytes());
      return engine.verify(Base64.getDecoder().decode(candidate.value()));
    } catch (GeneralSecurityException | IllegalArgumentException _) {
      return false; // The key is revoked or damaged, or the signature is.
    }
  }
}
