package io.mailraft.delivery.dns;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.mailraft.demo.FreePorts;
import io.mailraft.demo.cluster.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.Type;

/**
 * Signed DNS on 127.0.0.1: NSD serves zones below {@code test.}, and Unbound validates them. Needs
 * the Debian packages nsd, unbound and ldnsutils.
 */
public final class SignedDns implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final String HEAD =
      "$ORIGIN %s.\n$TTL 60\n@ SOA ns hostmaster 1 3600 600 86400 60\n@ NS ns\nns A 127.0.0.1\n";

  private final Path directory;
  private final int port;
  private final int authoritative;
  private final Map<String, String> zones = new LinkedHashMap<>();
  private final StringBuilder parent = new StringBuilder(HEAD.formatted("test"));
  private final List<Process> servers = new ArrayList<>();

  /**
   * @param directory empty directory for the files of both servers
   */
  public SignedDns(Path directory) throws IOException {
    this.directory = directory;
    List<Integer> ports = FreePorts.free(2);
    this.port = ports.get(0);
    this.authoritative = ports.get(1);
  }

  /** Adds a zone without signatures. */
  public SignedDns unsigned(String zone, String records) throws IOException {
    delegate(zone);
    write(zone, records);
    zones.put(zone, zone + ".zone");
    return this;
  }

  /** Adds a signed zone. */
  public SignedDns signed(String zone, String records) throws IOException {
    delegate(zone);
    write(zone, records);
    parent.append(sign(zone)).append('\n');
    return this;
  }

  /**
   * Adds a signed zone, and replaces a text in it after it was signed.
   *
   * @throws IllegalArgumentException if that does not change the zone, so its signatures are valid
   */
  public SignedDns broken(String zone, String records, String old, String fresh)
      throws IOException {
    signed(zone, records);
    Path file = directory.resolve(zone + ".zone.signed");
    String before = Files.readString(file);
    String after = before.replace(old, fresh);
    if (after.equals(before)) {
      throw new IllegalArgumentException("zone " + zone + " is not changed");
    }
    Files.writeString(file, after);
    return this;
  }

  private void delegate(String zone) {
    parent.append("%s. NS ns.%s.\nns.%s. A 127.0.0.1\n".formatted(zone, zone, zone));
  }

  private void write(String zone, String records) throws IOException {
    Files.writeString(directory.resolve(zone + ".zone"), HEAD.formatted(zone) + records);
  }

  /** Signs a zone and returns its DS record. */
  private String sign(String zone) throws IOException {
    String key = run("ldns-keygen", "-a", "ECDSAP256SHA256", "-k", zone).strip();
    run("ldns-signzone", zone + ".zone", key);
    zones.put(zone, zone + ".zone.signed");
    return Files.readString(directory.resolve(key + ".ds")).strip();
  }

  private Process launch(String... command) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true);
    builder.environment().merge("PATH", ":/usr/sbin", String::concat);
    return builder.start();
  }

  private String run(String... command) throws IOException {
    Process process = launch(command);
    String output = new String(process.getInputStream().readAllBytes(), US_ASCII);
    if (process.onExit().join().exitValue() != 0) {
      throw new IOException(String.join(" ", command) + ": " + output);
    }
    return output;
  }

  /**
   * Starts both servers.
   *
   * @return DS record of {@code test.}, the trust anchor
   */
  public String start() throws Exception {
    Files.writeString(directory.resolve("test.zone"), parent);
    String anchor = sign("test");
    Files.writeString(directory.resolve("anchor.ds"), anchor + "\n");
    StringBuilder nsd =
        new StringBuilder(
            """
            server:
              ip-address: 127.0.0.1@%d
              username: ""
              zonesdir: "%s"
              database: ""
              pidfile: ""
              xfrdfile: "xfrd.state"
              zonelistfile: "zone.list"
              server-count: 1
            remote-control:
              control-enable: no
            """
                .formatted(authoritative, directory));
    zones.forEach(
        (zone, file) -> nsd.append("zone:\n  name: %s\n  zonefile: %s\n".formatted(zone, file)));
    Files.writeString(directory.resolve("nsd.conf"), nsd);
    Files.writeString(
        directory.resolve("unbound.conf"),
        """
        server:
          interface: 127.0.0.1
          port: %d
          username: ""
          chroot: ""
          directory: "%s"
          pidfile: ""
          use-syslog: no
          do-not-query-localhost: no
          module-config: "validator iterator"
          trust-anchor-file: "anchor.ds"
          local-zone: "test." nodefault
          num-threads: 1
        remote-control:
          control-enable: no
        stub-zone:
          name: test
          stub-addr: 127.0.0.1@%d
        """
            .formatted(port, directory, authoritative));
    servers.add(serve("nsd", "-d", "-c", "nsd.conf"));
    servers.add(serve("unbound", "-d", "-c", "unbound.conf"));
    SimpleResolver resolver = new SimpleResolver("127.0.0.1");
    resolver.setPort(port);
    resolver.setTimeout(Duration.ofSeconds(1));
    Message query =
        Message.newQuery(Record.newRecord(Name.fromString("test."), Type.SOA, DClass.IN));
    query.getHeader().setFlag(Flags.AD);
    Await.until(TIMEOUT, "signed answer", () -> isAuthenticated(resolver, query));
    return anchor;
  }

  private Process serve(String... command) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve(command[0] + ".log").toFile());
    builder.environment().merge("PATH", ":/usr/sbin", String::concat);
    return builder.start();
  }

  private static boolean isAuthenticated(SimpleResolver resolver, Message query) {
    try {
      return resolver.send(query).getHeader().getFlag(Flags.AD);
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns the port of the validating name server. */
  public int port() {
    return port;
  }

  @Override
  public void close() {
    for (Process server : servers) {
      server.destroy();
      server.onExit().completeOnTimeout(server, 5, TimeUnit.SECONDS).join();
      server.destroyForcibly();
    }
  }
}
