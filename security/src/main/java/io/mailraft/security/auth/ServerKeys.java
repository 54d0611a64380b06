package io.mailraft.security.auth;

import com.linecorp.armeria.common.TlsKeyPair;
import io.mailraft.delivery.tls.CertificateNames;
import io.mailraft.runtime.text.AsciiCase;
import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/** Selects the certificate of a listener by the server name of the client (SNI). Immutable. */
final class ServerKeys extends X509ExtendedKeyManager {
  private final TlsKeyPair usual;

  /** The alias of a key is its index. */
  private final List<TlsKeyPair> pairs;

  private final List<List<String>> names = new ArrayList<>();

  /** Has parameters as {@link TlsIdentity#replace}; {@code usual} is one of {@code byName}. */
  ServerKeys(TlsKeyPair usual, List<TlsKeyPair> byName) throws CertificateParsingException {
    this.usual = usual;
    this.pairs = List.copyOf(byName);
    for (TlsKeyPair pair : pairs) {
      names.add(CertificateNames.of(pair.certificateChain().getFirst()));
    }
  }

  TlsKeyPair usual() {
    return usual;
  }

  List<X509Certificate> certificates() {
    return Stream.concat(Stream.of(usual), pairs.stream())
        .map(pair -> pair.certificateChain().getFirst())
        .distinct()
        .toList();
  }

  private Optional<TlsKeyPair> find(String host) {
    for (int i = 0; i < pairs.size(); i++) {
      if (names.get(i).stream().anyMatch(name -> CertificateNames.matches(name, host))) {
        return Optional.of(pairs.get(i));
      }
    }
    return Optional.empty();
  }

  boolean hasName(String host) {
    return find(host).isPresent();
  }

  TlsKeyPair select(String serverName) {
    return find(AsciiCase.lower(serverName)).orElse(usual);
  }

  private @Nullable String alias(String keyType, @Nullable SSLSession handshake) {
    TlsKeyPair pair = usual;
    if (handshake instanceof ExtendedSSLSession session) {
      for (var name : session.getRequestedServerNames()) {
        if (name instanceof SNIHostName host) {
          pair = select(host.getAsciiName());
        }
      }
    }
    // The JDK asks for each type that the client supports, like RSA, or EC_RSA with the issuer's.
    String algorithm = pair.certificateChain().getFirst().getPublicKey().getAlgorithm();
    return keyType.equals(algorithm) || keyType.startsWith(algorithm + "_")
        ? String.valueOf(pairs.indexOf(pair))
        : null;
  }

  @Override
  public @Nullable String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
    return alias(keyType, socket instanceof SSLSocket tls ? tls.getHandshakeSession() : null);
  }

  @Override
  public @Nullable String chooseEngineServerAlias(
      String keyType, Principal[] issuers, SSLEngine engine) {
    return alias(keyType, engine.getHandshakeSession());
  }

  @Override
  public String[] getServerAliases(String keyType, Principal[] issuers) {
    return Stream.ofNullable(alias(keyType, null)).toArray(String[]::new);
  }

  @Override
  public X509Certificate[] getCertificateChain(String alias) {
    return pairs.get(Integer.parseInt(alias)).certificateChain().toArray(X509Certificate[]::new);
  }

  @Override
  public PrivateKey getPrivateKey(String alias) {
    return pairs.get(Integer.parseInt(alias)).privateKey();
  }

  @Override
  public String[] getClientAliases(String keyType, Principal[] issuers) {
    return new String[0];
  }

  @Override
  public @Nullable String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
    return null;
  }
}
