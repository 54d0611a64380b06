package io.mailraft.runtime.tls;

import com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.Security;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Access to Amazon Corretto Crypto Provider. It exists only for some platforms, and needs a
 * temporary directory from which it can load its native library. Otherwise the JDK does the work.
 */
public final class NativeCryptography {
  private static final Logger LOG = LoggerFactory.getLogger(NativeCryptography.class);
  private static final String AES_GCM = "AES/GCM/NoPadding";
  private static final Optional<Provider> CORRETTO = load();

  private NativeCryptography() {}

  private static Optional<Provider> load() {
    try {
      Provider provider = AmazonCorrettoCryptoProvider.INSTANCE;
      Throwable failure = AmazonCorrettoCryptoProvider.INSTANCE.getLoadingError();
      if (failure == null) {
        return Optional.of(provider);
      }
      log(failure);
    } catch (LinkageError e) {
      log(e);
    }
    return Optional.empty();
  }

  private static void log(Throwable failure) {
    LOG.warn(
        "DKIM signatures and TLS are slower: native library not loaded cause={}",
        failure.toString());
  }

  /** Returns the provider; empty if its library cannot be loaded. */
  public static Optional<Provider> provider() {
    return CORRETTO;
  }

  /**
   * Makes the provider's AES-GCM the default of this process, and so that of the JDK's TLS. The
   * JDK's own one uses the instructions of the processor only in code of the optimizing compiler,
   * which takes thousands of messages. All other algorithms stay those of the JDK. Further calls
   * have no effect.
   *
   * <p>Installing the whole provider would also replace the parsers of keys, on some platforms
   * only.
   */
  public static void preferAesGcm() {
    CORRETTO
        .map(provider -> provider.getService("Cipher", AES_GCM))
        .ifPresent(service -> Security.insertProviderAt(new SingleService(service), 1));
  }

  /** Provider with one service of another one. */
  private static final class SingleService extends Provider {
    private static final long serialVersionUID = 1L;

    SingleService(Service original) {
      super("Mailraft", "1", original.getAlgorithm() + " of " + original.getProvider().getName());
      putService(
          new Service(
              this,
              original.getType(),
              original.getAlgorithm(),
              original.getClassName(),
              null,
              null) {
            @Override
            public Object newInstance(@Nullable Object parameter) throws NoSuchAlgorithmException {
              return original.newInstance(parameter);
            }
          });
    }
  }
}
