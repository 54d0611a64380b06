package io.mailraft.runtime.tls;

import com.google.common.base.Splitter;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLSession;

/** Negotiated version and cipher of a connection. */
public record TlsParameters(String version, String cipher) {
  /** Returns the parameters of a session in the form that envelopes store. */
  public static String words(SSLSession session) {
    return "version=" + session.getProtocol() + " cipher=" + session.getCipherSuite();
  }

  /** Reads the result of {@link #words}. An empty text stands for a connection without TLS. */
  public static Optional<TlsParameters> of(String words) {
    if (words.isEmpty()) {
      return Optional.empty();
    }
    Map<String, String> values = Splitter.on(' ').withKeyValueSeparator('=').split(words);
    return Optional.of(
        new TlsParameters(values.getOrDefault("version", ""), values.getOrDefault("cipher", "")));
  }
}
