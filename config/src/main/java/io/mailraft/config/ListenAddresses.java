package io.mailraft.config;

import io.mailraft.config.node.ClusterConfig;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.HostNames;
import io.mailraft.config.value.HostPort;
import io.mailraft.runtime.text.AsciiCase;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** Check that all listeners of a node can be bound together. */
final class ListenAddresses {
  private ListenAddresses() {}

  /** Notes each listener whose address an earlier one has. */
  static void check(LoadedConfig loaded, ConfigProblems problems) {
    Map<String, HostPort> earlier = new LinkedHashMap<>();
    byKey(loaded)
        .forEach((key, address) -> {
          earlier.entrySet().stream()
              .filter(other -> overlap(other.getValue(), address))
              .findFirst()
              .ifPresent(other ->
                  problems.addAtSetting(
                      key,
                      "%s is already used by %s (%s); change one of the ports"
                          .formatted(address, other.getKey(), other.getValue())));
          earlier.put(key, address);
        });
  }

  /** Omits the listener for ACME, because it is bound only if the cluster needs it. */
  private static Map<String, HostPort> byKey(LoadedConfig loaded) {
    MailraftConfig config = loaded.config();
    Map<String, HostPort> all = new LinkedHashMap<>();
    ClusterConfig cluster = config.cluster();
    String node = config.node().id();
    cluster
        .listen()
        .filter(_ -> cluster.tls().isPresent())
        .map(address -> Map.entry("cluster.listen", address))
        .or(() ->
            Optional.ofNullable(cluster.peers().get(node))
                .map(address -> Map.entry("cluster.peers." + node, address)))
        .ifPresent(raft -> all.put(raft.getKey(), raft.getValue()));
    boolean isList = loaded.settings().stream().anyMatch(each -> each.key().startsWith("smtp["));
    for (int i = 0; i < config.smtp().size(); i++) {
      all.put(isList ? "smtp[" + i + "].listen" : "smtp.listen", config.smtp().get(i).listen());
    }
    all.put("http.listen", config.http().listen());
    config.reportListener().ifPresent(each -> all.put("reportListener.listen", each.listen()));
    config.consoleListener().ifPresent(each -> all.put("consoleListener.listen", each.listen()));
    config.metrics().ifPresent(each -> all.put("metrics.listen", each.listen()));
    config
        .unsubscribeListener()
        .ifPresent(each -> all.put("unsubscribeListener.listen", each.listen()));
    all.put("admin.listen", config.admin().listen());
    return all;
  }

  /** A socket on 0.0.0.0 or on [::] gets the connections of both versions of IP. */
  private static boolean overlap(HostPort one, HostPort other) {
    Optional<InetAddress> first = address(one);
    Optional<InetAddress> second = address(other);
    return one.port() == other.port()
        && one.port() != 0
        && ((first.isPresent() && first.equals(second))
            || first.filter(InetAddress::isAnyLocalAddress).isPresent()
            || second.filter(InetAddress::isAnyLocalAddress).isPresent());
  }

  private static Optional<InetAddress> address(HostPort listen) {
    return HostNames.literal(
        AsciiCase.equal(listen.host(), "localhost") ? "127.0.0.1" : listen.host());
  }
}
