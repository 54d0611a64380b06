package io.mailraft.demo.cluster;

import io.mailraft.api.admin.DomainsGrpc;
import io.mailraft.api.admin.ListDomainsRequest;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.demo.PeerCertificate;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.TestCertificate;
import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;

/**
 * Training run that creates the JVM's ahead-of-time caches for nodes and for commands (JEP 483,
 * 515). The first one holds the classes and method profiles of a node that relays signed mail over
 * TLS in a cluster of three, as the leader of one shard and a follower of the others. With it, a
 * start takes less than half the time, and the JVM compiles frequently used methods sooner. The
 * second one holds the classes of {@code mailraft status}, most of which other commands need, too.
 * A cache can be used only with the class path for which it was created.
 */
public final class AotTraining {
  private static final int SESSIONS = 20;

  /** Number of messages after which the JVM has profiles of the frequently used methods. */
  private static final int MESSAGES = 6_000;

  private static final int BODY_BYTES_MAX = 100_000;
  private static final long SEED = 1;

  /** Longest time without progress. The whole run has no limit, because machines can be slow. */
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  /** Time for a JVM to write its cache. It needs a minute at most if it has a core of its own. */
  private static final Duration CACHE_TIMEOUT = Duration.ofMinutes(30);

  private AotTraining() {}

  /**
   * Creates the caches in two files: one for nodes, one for commands. The script {@code mailraft}
   * starts the nodes and the command. Replaces the jar of picocli in the class path of this JVM,
   * see {@link ClassFileUpgrade}.
   */
  public static void main(String[] args)
      throws IOException, InterruptedException, TimeoutException {
    for (String jar : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      if (Path.of(jar).getFileName().toString().startsWith("picocli-")) {
        ClassFileUpgrade.upgrade(Path.of(jar));
      }
    }
    train(Path.of(args[0]), Optional.of(Path.of(args[1])), NodeLauncher.script(), 3, MESSAGES);
  }

  /**
   * Creates the caches.
   *
   * @param cache cache file for nodes; it is replaced after the new cache is complete
   * @param commandCache cache file for commands, if one is needed
   * @param launcher starts nodes without a cache, with the class path for which the cache is
   *     created
   * @param nodes number of nodes
   * @param messages number of messages to relay
   * @throws IOException if a node fails, or its JVM creates no cache
   */
  static void train(
      Path cache, Optional<Path> commandCache, NodeLauncher launcher, int nodes, int messages)
      throws IOException, InterruptedException, TimeoutException {
    Path newCache = cache.resolveSibling(cache.getFileName() + ".new");
    DeliveryLedger deliveryLedger = new DeliveryLedger();
    Map<String, NodeEnvironment> environments = new HashMap<>();
    for (int number = 1; number <= nodes; number++) {
      // The other nodes leave the processors to the compilers of the first one. Lower thresholds
      // give that node the profiles of a longer run.
      List<String> options =
          number == 1
              ? List.of("-XX:AOTCacheOutput=" + newCache, "-XX:CompileThresholdScaling=0.3")
              : List.of("-XX:TieredStopAtLevel=1");
      environments.put("n" + number, NodeEnvironment.DEFAULT.withJavaOptions(options));
    }
    try (SmtpSink sink =
            SmtpSink.start(
                SmtpSink.Options.of(deliveryLedger::arrived)
                    .withTls(TestCertificate.selfSigned("sink.example")));
        LocalCluster cluster =
            LocalCluster.create(
                LocalCluster.Options.of(nodes, sink.port())
                    // For TLS between the nodes. This node is not started.
                    .withAdditionalNodes(1)
                    .withShards(nodes)
                    .withSettings("log: { messages: true }")
                    .withLauncher(launcher)
                    .withEnvironments(environments))) {
      SSLContext tls = addKeys(cluster);
      if (nodes > 1) {
        tolerateSlowNodes(cluster);
      }
      cluster.startAll(TIMEOUT);
      awaitDkimKey(cluster.nodes().getFirst());
      if (commandCache.isPresent()) {
        trainCommand(cluster.nodes().getFirst(), commandCache.get());
      }
      Map<String, InetSocketAddress> targets =
          cluster.nodes().stream().collect(Collectors.toMap(NodeProcess::id, NodeProcess::smtp));
      LoadClient.Options options =
          LoadClient.Options.of(targets, SESSIONS, messages, SEED)
              .withBodyBytesMax(BODY_BYTES_MAX)
              .withMessageTimeMax(TIMEOUT)
              .withReplyTimeout(TIMEOUT.dividedBy(2))
              .withTls(tls);
      try (LoadClient load = LoadClient.start(options, deliveryLedger)) {
        int failed = load.awaitWhileProgressing(TIMEOUT);
        if (failed > 0) {
          throw new IOException(failed + " messages were not accepted");
        }
      }
      // The JVM of n1 creates the cache when it exits.
      int status = cluster.nodes().getFirst().stop(CACHE_TIMEOUT);
      if (status != 0) {
        throw new IOException("n1 exited with status " + status);
      }
      if (!Files.exists(newCache)) {
        throw new IOException("the JVM created no AOT cache: " + newCache);
      }
      Files.move(newCache, cache, StandardCopyOption.REPLACE_EXISTING);
    } finally {
      Files.deleteIfExists(newCache);
      Files.deleteIfExists(newCache.resolveSibling(newCache.getFileName() + ".config"));
    }
  }

  /** On a busy machine, the pauses of a recording JVM exceed the default term of a lease. */
  private static void tolerateSlowNodes(LocalCluster cluster) throws IOException {
    for (NodeProcess node : cluster.nodes()) {
      Files.writeString(
          Files.createDirectories(node.configFile().resolveSibling("conf.d")).resolve("slow.yaml"),
          "cluster: { electionTimeout: 5s, leaseTerm: 60s }");
    }
  }

  private static void awaitDkimKey(NodeProcess node)
      throws IOException, InterruptedException, TimeoutException {
    try (AdminClient admin = node.adminClient()) {
      Await.until(
          TIMEOUT,
          "the DKIM key of the training is imported",
          () -> {
            try {
              return admin
                      .call(
                          DomainsGrpc.getListDomainsMethod(),
                          ListDomainsRequest.getDefaultInstance(),
                          TIMEOUT)
                      .getDomainsCount()
                  > 0;
            } catch (AdminException e) {
              throw new IllegalStateException("cannot list the DKIM keys of " + node.id(), e);
            }
          });
    }
  }

  /**
   * Gives the nodes one key for secrets, a DKIM key and a certificate for SMTP. Returns the context
   * for clients.
   */
  private static SSLContext addKeys(LocalCluster cluster) throws IOException {
    PeerCertificate certificate =
        PeerCertificate.make(
            cluster.directory().resolve("smtp"), List.of(NodeEnvironment.LOOPBACK));
    byte[] secret = new byte[32];
    new SecureRandom().nextBytes(secret);
    Path secretsKey =
        Files.createFile(
            cluster.directory().resolve("secrets.key"),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    Files.writeString(secretsKey, HexFormat.of().formatHex(secret));
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
      generator.initialize(2048);
      byte[] key = generator.generateKeyPair().getPrivate().getEncoded();
      for (NodeProcess node : cluster.nodes()) {
        Files.writeString(
            Files.createDirectories(node.configFile().resolveSibling("conf.d"))
                .resolve("keys.yaml"),
            "node: { secretsKeyFile: \"%s\" }\nsmtp: { tls: { certificate: \"%s\", key: \"%s\" } }"
                .formatted(secretsKey, certificate.certificate(), certificate.key()));
        var _ =
            PeerCertificate.pem(
                Files.createDirectories(node.configFile().resolveSibling("keys")),
                "sender.example.s1.pem",
                "PRIVATE KEY",
                key);
      }
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, certificate.issuer().trust().getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot create the keys of the training", e);
    }
  }

  private static void trainCommand(NodeProcess node, Path cache)
      throws IOException, InterruptedException, TimeoutException {
    List<String> words = new ArrayList<>(node.serverOptions());
    words.addFirst("status");
    ProcessBuilder command =
        node.operate(words.toArray(String[]::new))
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.DISCARD);
    command.environment().put("MAILRAFT_JAVA_OPTS", "-XX:AOTCacheOutput=" + cache);
    Process process = command.start();
    if (!process.waitFor(CACHE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
      process.destroyForcibly();
      throw new TimeoutException("mailraft status did not end");
    }
  }
}
