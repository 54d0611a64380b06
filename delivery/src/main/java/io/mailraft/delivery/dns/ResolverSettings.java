package io.mailraft.delivery.dns;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.xbill.DNS.Name;
import org.xbill.DNS.config.ResolvConfResolverConfigProvider;

/** Name servers and search domains, as in resolv.conf(5). */
record ResolverSettings(List<InetSocketAddress> servers, List<Name> search) {
  private static final Logger LOG = LoggerFactory.getLogger(ResolverSettings.class);

  /** Reads a file. Returns empty if it cannot be read or names no server, as during a rewrite. */
  static Optional<ResolverSettings> read(Path file) {
    try (InputStream text = Files.newInputStream(file)) {
      return Optional.of(new Parser().parse(text)).filter(found -> !found.servers().isEmpty());
    } catch (IOException e) {
      LOG.debug("cannot read the settings of the resolver file={}", file, e);
      return Optional.empty();
    }
  }

  private static final class Parser extends ResolvConfResolverConfigProvider {
    ResolverSettings parse(InputStream text) throws IOException {
      parseResolvConf(text);
      return new ResolverSettings(
          servers().stream().filter(server -> !server.isUnresolved()).toList(),
          List.copyOf(searchPaths()));
    }
  }
}
