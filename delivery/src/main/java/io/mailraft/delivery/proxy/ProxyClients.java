package io.mailraft.delivery.proxy;

import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.SourceProxy;
import io.mailraft.delivery.SecretReader;
import io.mailraft.delivery.dns.DnsResolver;
import io.netty.channel.EventLoopGroup;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Clients of the proxies that the sources of this node use. Thread-safe. */
public final class ProxyClients {
  private static final int NAMED_MAX = 5;

  private final ProxyClient.Context context;
  private volatile Map<SourceProxy, ProxyClient> clients = Map.of();

  /**
   * @param onChange called without locks when a proxy has failed or works again
   */
  public ProxyClients(
      DnsResolver dns, SecretReader secrets, EventLoopGroup loops, Runnable onChange) {
    this.context = new ProxyClient.Context(dns, secrets, loops, onChange);
  }

  /** Sets the sources of this node. Proxies that stay keep their state. */
  public synchronized void follow(List<PoolSource> sources) {
    Map<SourceProxy, ProxyClient> removed = new HashMap<>(clients);
    Map<SourceProxy, ProxyClient> next = new HashMap<>();
    sources.stream()
        .flatMap(source -> source.proxy().stream())
        .distinct()
        .forEach(proxy -> {
          ProxyClient known = removed.remove(proxy);
          next.put(proxy, known == null ? start(proxy) : known);
        });
    removed.values().forEach(ProxyClient::retire);
    clients = Map.copyOf(next);
  }

  private ProxyClient start(SourceProxy proxy) {
    ProxyClient client = new ProxyClient(proxy, context);
    client.watch();
    return client;
  }

  /** Returns the failures of proxies as one text; empty if there is none. */
  public Optional<String> fault() {
    List<String> failures =
        clients.values().stream()
            .flatMap(client -> client.failure().stream())
            .map(Throwable::getMessage)
            .sorted()
            .toList();
    return failures.isEmpty()
        ? Optional.empty()
        : Optional.of(
            String.join("; ", failures.subList(0, Math.min(NAMED_MAX, failures.size())))
                + (failures.size() > NAMED_MAX
                    ? "; and " + (failures.size() - NAMED_MAX) + " more"
                    : ""));
  }

  /** Returns the client of a proxy. */
  public ProxyClient of(SourceProxy proxy) {
    ProxyClient client = clients.get(proxy);
    if (client == null) {
      // An attempt can outlast its source.
      client = new ProxyClient(proxy, context);
      client.retire();
    }
    return client;
  }

  /** Returns why the proxy of a source does not work; empty if it works, or if there is none. */
  public Optional<ProxyException> failure(PoolSource source) {
    return source.proxy().map(clients::get).flatMap(ProxyClient::failure);
  }
}
