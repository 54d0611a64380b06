package io.mailraft.node.adapter;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.NodeAddresses;
import io.mailraft.config.ConfigLoader;
import io.mailraft.config.MailraftConfig;
import io.mailraft.delivery.ClusterListeners.Listener;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.assertj.core.groups.Tuple;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OwnListenersTest {
  @TempDir private Path directory;

  @Test
  void listeners_of_all_nodes_and_public_addresses_are_found() throws Exception {
    Path file = directory.resolve("mailraft.yaml");
    Files.writeString(file, "smtp: {publicAddresses: [\"198.51.100.1:25\", \"2001:db8::1\"]}\n");
    MailraftConfig config = ConfigLoader.load(file);
    NodeAddresses wildcard =
        NodeAddresses.newBuilder().addSmtp("0.0.0.0:2525").addSources("192.0.2.10").build();
    NodeAddresses single =
        NodeAddresses.newBuilder().addSmtp("192.0.2.20:587").addSources("192.0.2.21").build();
    List<Listener> all =
        OwnListeners.of(
                config,
                config.cluster().peers(),
                Map.of(config.node().id(), wildcard, "other", single))
            .all();
    assertThat(all)
        .extracting(Listener::address, Listener::port)
        .contains(
            tuple("198.51.100.1", OptionalInt.of(25)),
            tuple("2001:db8::1", OptionalInt.empty()),
            tuple("192.0.2.10", OptionalInt.of(2525)),
            tuple("127.0.0.1", OptionalInt.of(2525)),
            tuple("192.0.2.20", OptionalInt.of(587)))
        .doesNotContain(tuple("192.0.2.21", OptionalInt.of(587)));
  }

  private static Tuple tuple(String address, OptionalInt port) {
    return Tuple.tuple(InetAddress.ofLiteral(address), port);
  }
}
