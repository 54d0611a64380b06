package io.mailraft.delivery.engine.rig;

import io.netty.handler.ssl.util.SimpleTrustManagerFactory;
import java.net.Socket;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.ManagerFactoryParameters;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/** Trust managers that count checked certificates. A resumed session checks none. */
public final class CountingTrust extends SimpleTrustManagerFactory {
  private final AtomicInteger checks = new AtomicInteger();
  private final X509ExtendedTrustManager trust;

  public CountingTrust(TrustManagerFactory factory) {
    this.trust = (X509ExtendedTrustManager) factory.getTrustManagers()[0];
  }

  public int checks() {
    return checks.get();
  }

  @Override
  protected void engineInit(KeyStore store) {
    // The trust managers are given.
  }

  @Override
  protected void engineInit(ManagerFactoryParameters parameters) {
    // The trust managers are given.
  }

  @Override
  protected TrustManager[] engineGetTrustManagers() {
    return new TrustManager[] {new Counter()};
  }

  private final class Counter extends X509ExtendedTrustManager {
    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
        throws CertificateException {
      checks.incrementAndGet();
      trust.checkServerTrusted(chain, type, engine);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
        throws CertificateException {
      trust.checkServerTrusted(chain, type, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      trust.checkServerTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
        throws CertificateException {
      trust.checkClientTrusted(chain, type, engine);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
        throws CertificateException {
      trust.checkClientTrusted(chain, type, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      trust.checkClientTrusted(chain, type);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return trust.getAcceptedIssuers();
    }
  }
}
