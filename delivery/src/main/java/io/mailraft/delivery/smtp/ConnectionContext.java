package io.mailraft.delivery.smtp;

import io.mailraft.delivery.SecretReader;
import io.mailraft.delivery.proxy.ProxyClients;
import io.mailraft.delivery.reply.ReplyClassifier;
import io.mailraft.delivery.route.DefaultSources;
import io.mailraft.delivery.route.HostAddressResolver;
import io.mailraft.delivery.tls.TlsContexts;
import io.mailraft.delivery.tls.TlsPolicyResolver;
import io.mailraft.delivery.trace.ConversationTracer;

/** Resources that all attempts of an engine share. */
public record ConnectionContext(
    HostAddressResolver resolver,
    DefaultSources sources,
    HostFailureCache failures,
    TlsContexts tls,
    TlsPolicyResolver tlsPolicies,
    TlsHistory tlsHistory,
    SecretReader secrets,
    ProxyClients proxies,
    ReplyClassifier classifier,
    ConversationTracer tracer) {

  /** Returns the same resources for an attempt that also tries hosts which have failed lately. */
  public ConnectionContext withoutHistory() {
    return new ConnectionContext(
        resolver,
        sources,
        new HostFailureCache(),
        tls,
        tlsPolicies,
        new TlsHistory(),
        secrets,
        proxies,
        classifier,
        tracer);
  }
}
