package io.mailraft.ingress.smtp;

import io.mailraft.ingress.submission.SubmissionPath;
import io.mailraft.ingress.submission.ZoneChooser;
import io.mailraft.router.RoutingRule;
import io.mailraft.router.ZoneDecision;
import io.mailraft.runtime.task.PeriodicTasks;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Running listener with a queue in memory. Closes its clients with itself. */
final class Listener implements AutoCloseable {
  static final Instant NOW = Instant.parse("2026-03-01T12:34:56Z");
  private static final Duration WAIT_MAX = Duration.ofSeconds(60);

  final MemoryUploads uploads = new MemoryUploads();
  final RecordedEvents events = new RecordedEvents();
  private final PeriodicTasks tasks = new PeriodicTasks();
  final SmtpListener door;

  /** For each message, whether its X-Sending-Zone was trusted. */
  final List<Boolean> trusted = new CopyOnWriteArrayList<>();

  private final List<RawClient> clients = new ArrayList<>();

  Listener() throws IOException {
    this(settings -> {});
  }

  Listener(Consumer<Settings> change) throws IOException {
    Settings settings = new Settings();
    change.accept(settings);
    door =
        open(
            settings,
            submission -> {
              trusted.add(submission.trusted());
              return (address, domain) ->
                  zone(submission.headers().sendingZone().orElse("default"));
            });
  }

  Listener(Consumer<Settings> change, ZoneChooser zones) throws IOException {
    Settings settings = new Settings();
    change.accept(settings);
    door = open(settings, zones);
  }

  private SmtpListener open(Settings settings, ZoneChooser zones) throws IOException {
    SmtpListener opened =
        new SmtpListener(
            settings.config(),
            new SubmissionPath(
                "n1",
                uploads,
                zones,
                InstantSource.fixed(NOW),
                settings.heap,
                settings.hooks,
                uploads),
            new FailingDomains(),
            events,
            settings.security,
            settings.connectionsThatFitHeap);
    opened.start(tasks);
    return opened;
  }

  static ZoneDecision zone(String name) {
    return new ZoneDecision(name, RoutingRule.DEFAULT, "", List.of());
  }

  /** Accepts all recipients, but fails with those of one domain. */
  private static final class FailingDomains implements RecipientDomains {
    @Override
    public Optional<Refusal> refusal(String recipient, InetAddress client) {
      if (recipient.endsWith("@throws.example")) {
        throw new IllegalStateException("secret detail");
      }
      return Optional.empty();
    }
  }

  /** Connects. Does not read the banner. */
  RawClient connect() throws IOException {
    RawClient client = new RawClient(door.address());
    clients.add(client);
    return client;
  }

  /** Connects, reads the banner and sends EHLO. */
  RawClient greeted() throws IOException {
    RawClient client = connect();
    client.expect("220 mx.example ESMTP Mailraft");
    client.send("EHLO client.example\r\n");
    client.multiline();
    return client;
  }

  /** Connects and sends commands up to one accepted recipient. */
  RawClient addressed() throws IOException {
    RawClient client = greeted();
    client.address();
    return client;
  }

  static void await(BooleanSupplier condition) {
    long deadline = System.nanoTime() + WAIT_MAX.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        throw new AssertionError("the condition did not come true");
      }
      LockSupport.parkNanos(1_000_000);
    }
  }

  @Override
  public void close() throws IOException {
    for (RawClient client : clients) {
      client.close();
    }
    door.close();
    tasks.close();
  }
}
