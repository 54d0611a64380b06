package io.mailraft.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.mailraft.demo.FreePorts;
import io.mailraft.demo.cluster.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Debian's Postfix with its own settings and queue, for comparisons. Needs root. Postfix runs in a
 * mount namespace in which the name server of the test replaces that of the machine.
 *
 * <p>Do not set {@code minimal_backoff_time} below 3 s. A retry can otherwise begin while the SMTP
 * client still locks the message, and Postfix then skips that message for up to five minutes.
 */
public final class PostfixProcess implements AutoCloseable {
  private static final Path MASTER = Path.of("/usr/lib/postfix/sbin/master");
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** Time after which Postfix ends by itself, if the test was killed. */
  private static final Duration LIFETIME = Duration.ofMinutes(30);

  private static final String SERVICES =
      """
      pickup unix n - n 60 1 pickup
      cleanup unix n - n - 0 cleanup
      qmgr unix n - n 300 1 qmgr
      rewrite unix - - n - - trivial-rewrite
      bounce unix - - n - 0 bounce
      defer unix - - n - 0 bounce
      trace unix - - n - 0 bounce
      flush unix n - n - 0 flush
      proxymap unix - - n - - proxymap
      smtp unix - - n - - smtp
      relay unix - - n - - smtp
      error unix - - n - - error
      retry unix - - n - - error
      anvil unix - - n - 1 anvil
      scache unix - - n - 1 scache
      tlsmgr unix - - n - 1 tlsmgr
      postlog unix-dgram n - n - 1 postlogd
      """;

  private final Path log;
  private final int port;
  private final Process master;
  private final Path directory;
  private volatile int flushedChars;

  /**
   * Starts Postfix with a listener on 127.0.0.1.
   *
   * @param directory gets main.cf and master.cf, and can already have tables
   * @param settings further lines of main.cf, which can replace the defaults
   * @param services further lines of master.cf
   * @param nameServer address of a server on port 53, see {@link #nameServerAddress}
   */
  public PostfixProcess(Path directory, String settings, String services, String nameServer)
      throws IOException, InterruptedException, TimeoutException {
    this.directory = directory;
    this.port = FreePorts.free(1).getFirst();
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    this.log = Files.createDirectory(directory.resolve("log")).resolve("mail.log");
    Files.createDirectory(directory.resolve("queue"));
    String defaults =
        """
        compatibility_level = 3.6
        queue_directory = %1$s/queue
        data_directory = %1$s/data
        maillog_file = %2$s
        maillog_file_prefixes = %1$s
        myhostname = relay.example.com
        mydestination =
        alias_maps =
        inet_interfaces = 127.0.0.1
        inet_protocols = ipv4
        mynetworks = 127.0.0.0/8
        smtpd_error_sleep_time = 0
        in_flow_delay = 0
        queue_minfree = 0
        smtp_connection_cache_on_demand = no
        smtp_tls_CApath =
        """
            .formatted(directory, log);
    Path main = Files.writeString(directory.resolve("main.cf"), merge(defaults, settings));
    // Postfix waits for settings that were written a moment ago.
    Files.setLastModifiedTime(main, FileTime.from(Instant.now().minus(TIMEOUT)));
    Files.writeString(
        directory.resolve("master.cf"),
        "127.0.0.1:%d inet n - n - - smtpd\n".formatted(port) + SERVICES + services);
    Process check =
        withNameServer(
                directory,
                nameServer,
                "/usr/sbin/postfix",
                "-c",
                directory.toString(),
                "post-install",
                "create-missing")
            .start();
    String output = new String(check.getInputStream().readAllBytes(), UTF_8);
    if (check.waitFor() != 0) {
      throw new IOException("Postfix cannot create its queue: " + output + log());
    }
    this.master =
        withNameServer(
                directory,
                nameServer,
                MASTER.toString(),
                "-c",
                directory.toString(),
                "-e",
                String.valueOf(LIFETIME.toSeconds()))
            .start();
    try {
      Await.until(
          TIMEOUT,
          "Postfix has started",
          () -> !master.isAlive() || log().contains("daemon started"));
    } catch (TimeoutException | InterruptedException e) {
      close();
      throw e;
    }
    if (!master.isAlive()) {
      throw new IOException("Postfix has ended: " + log());
    }
  }

  /**
   * Returns the settings after those defaults that they do not replace. Each process of Postfix
   * logs a warning for a repeated key. postlogd sends it to its own socket, and blocks forever if
   * the warnings of the others have filled that socket.
   */
  private static String merge(String defaults, String settings) {
    Set<String> keys = settings.lines().map(PostfixProcess::key).collect(Collectors.toSet());
    return defaults
        .lines()
        .filter(line -> !keys.contains(key(line)))
        .collect(Collectors.joining("\n", "", "\n" + settings));
  }

  private static String key(String line) {
    return line.split("=", 2)[0].stripTrailing();
  }

  /** Returns a loopback address on which no other test has a name server. */
  public static String nameServerAddress() throws IOException {
    int unique = FreePorts.free(1).getFirst();
    return "127.53." + (unique >> 8) + "." + (unique & 0xff);
  }

  /** Returns a builder for a program that uses a name server, and trusts its validation. */
  public static ProcessBuilder withNameServer(Path directory, String nameServer, String... command)
      throws IOException {
    Path resolver = directory.resolve("resolv.conf");
    if (!Files.exists(resolver)) {
      Files.writeString(resolver, "nameserver " + nameServer + "\noptions edns0 trust-ad\n");
    }
    List<String> words =
        new ArrayList<>(
            List.of(
                "unshare",
                "--mount",
                "sh",
                "-c",
                "mount --bind \"$0\" /etc/resolv.conf && exec \"$@\"",
                resolver.toString()));
    words.addAll(List.of(command));
    return new ProcessBuilder(words).redirectErrorStream(true);
  }

  /** Returns the port of the listener. */
  public int port() {
    return port;
  }

  /** Tries all deferred mail now, with {@code postqueue -f}. */
  public void flush() throws IOException, InterruptedException, TimeoutException {
    // The request would miss a message that is not in the deferred queue yet.
    Await.until(
        TIMEOUT,
        "Postfix has ended its attempts",
        () ->
            Objects.requireNonNull(directory.resolve("queue/active").toFile().list()).length == 0);
    // Postfix would skip a message that its SMTP client has not unlocked yet.
    String deferred = directory.resolve("queue/deferred").toString();
    run("find", deferred, "-type", "f", "-exec", "flock", "{}", "true", ";");
    flushedChars = log().length();
    run("/usr/sbin/postqueue", "-c", directory.toString(), "-f");
  }

  private static void run(String... command) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException(command[0] + " has failed: " + output);
    }
  }

  /** Returns all that Postfix has logged so far. */
  public String log() {
    try {
      return Files.exists(log) ? Files.readString(log, ISO_8859_1) : "";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Waits for the first attempt of a message since the last {@link #flush}.
   *
   * @return results of its recipients: delivered, deferred, bounced, held or discarded
   */
  public SortedSet<String> outcomes(String id) throws InterruptedException, TimeoutException {
    Pattern end = Pattern.compile(id + ": (removed|milter-hold|milter-discard|.*status=deferred)");
    Await.until(
        TIMEOUT,
        "Postfix has tried " + id,
        () -> end.matcher(log().substring(flushedChars)).find() || isDiscardedBeforeContent(id));
    SortedSet<String> outcomes = new TreeSet<>();
    Matcher result =
        Pattern.compile(id + ": (?:.*? status=|milter-)(sent|deferred|bounced|hold|discard)")
            .matcher(log().substring(flushedChars));
    while (result.find()) {
      outcomes.add(
          switch (result.group(1)) {
            case "sent" -> "delivered";
            case "hold" -> "held";
            case "discard" -> "discarded";
            default -> result.group(1);
          });
    }
    return outcomes.isEmpty() ? new TreeSet<>(List.of("discarded")) : outcomes;
  }

  /** Postfix logs this without the id, in the line that the same process writes before the id. */
  private boolean isDiscardedBeforeContent(String id) {
    String text = log();
    Matcher start = Pattern.compile("(smtpd\\[\\d+]: )" + id + ": client=").matcher(text);
    return start.find()
        && text.startsWith(
            "NOQUEUE: milter-discard",
            text.lastIndexOf(start.group(1), start.start() - 1) + start.group(1).length());
  }

  /** Stops Postfix, which ends its own processes. */
  @Override
  public void close() {
    master.destroy();
    master.onExit().join();
  }
}
