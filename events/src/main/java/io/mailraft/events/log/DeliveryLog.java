package io.mailraft.events.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.common.collect.Comparators;
import io.mailraft.api.link.LogAnswer;
import io.mailraft.api.link.LogQuestion;
import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.stored.StoredEvent;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.feedback.DeliveryLogSettings;
import io.mailraft.events.format.EventJson;
import io.mailraft.queue.QueueFeedback;
import io.mailraft.queue.model.MessageEvent;
import io.mailraft.queue.model.MessageSummary;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.queue.query.StreamPage;
import io.mailraft.queue.replica.DeliveryLogPositions;
import io.mailraft.queue.replica.EventCursor;
import io.mailraft.queue.shard.TimelineReader.Position;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.security.secrets.GeneratedKey;
import io.mailraft.security.secrets.SecretStore;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writer of the delivery log (docs/operate/logs.md).
 *
 * <p>The leader of each shard writes the events of that shard to its own disk. It stores its
 * position in the control group only after the lines are on disk, and the next leader continues
 * there. So the logs of all nodes together have each event at least once.
 */
public final class DeliveryLog {
  private static final Logger LOG = LoggerFactory.getLogger(DeliveryLog.class);

  /** Name of the stored secret with the key for hashes. */
  private static final String SECRET = "delivery-log-key";

  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration TIDY_INTERVAL = Duration.ofSeconds(10);

  /** Runs between two writes of the positions. Lines since the last one repeat after a crash. */
  private static final int RUNS_PER_COMMIT = 3;

  /** Pages of one shard in a run, so that the others get their turn. */
  private static final int PAGES_MAX = 200;

  private final QueueFeedback queue;
  private final LogFiles files;
  private final GeneratedKey key;
  private final EventJson events;
  private final InstantSource clock;
  private final LogSearch search;

  /** Positions by shard that are in the files, but not yet in the control group. */
  private final Map<Integer, Position> written = new HashMap<>();

  private boolean isRepaired;
  private int runsUntilCommit;
  private volatile Optional<String> failure = Optional.empty();

  /**
   * @param directory directory of the files; is created when the log is enabled
   */
  public DeliveryLog(
      QueueFeedback queue, SecretStore secrets, Path directory, InstantSource clock) {
    this.queue = queue;
    this.files = new LogFiles(directory, clock);
    this.key =
        new GeneratedKey(secrets, SECRET, "the delivery log waits for the key of its hashes");
    this.events = new EventJson(queue::cluster);
    this.clock = clock;
    this.search = new LogSearch(files, () -> key.read().map(AddressHashes::new), System::nanoTime);
  }

  /** Starts to write. The node must have joined its cluster. */
  public void start(PeriodicTasks tasks) {
    tasks.every("delivery-log", INTERVAL, this::write);
    tasks.every("delivery-log-files", TIDY_INTERVAL, TIDY_INTERVAL, this::tidy);
  }

  /** See {@link LogSearch#find}. */
  public LogAnswer search(LogQuestion question) throws IOException, InterruptedException {
    return search.find(question);
  }

  /** Returns why this node cannot write its log; empty if it can. */
  public Optional<String> failure() {
    return failure;
  }

  private DeliveryLogSettings settings() {
    return queue.settings().orElse(ClusterDocumentSettings.NONE).deliveryLog();
  }

  private void tidy() throws IOException {
    // Files of a disabled log stay, because its settings are then the defaults.
    DeliveryLogSettings settings = settings();
    int early = settings.enabled() ? files.tidy(settings.keep(), settings.bytesMax()) : 0;
    if (early > 0) {
      LOG.warn(
          "files of the delivery log deleted before their time, raise deliveryLog.maxBytes count={}",
          early);
    }
  }

  private void write() throws IOException, QueueException, InterruptedException {
    DeliveryLogSettings settings = settings();
    try {
      if (settings.enabled()) {
        writeLedShards(settings);
      }
      if (--runsUntilCommit <= 0 && !written.isEmpty()) {
        runsUntilCommit = RUNS_PER_COMMIT;
        commit();
      }
      files.rotateIfDue();
      failure = Optional.empty();
    } catch (IOException e) {
      // After a failed sync, it is unknown which lines are on disk.
      written.clear();
      // The message of a FileSystemException can be only the path.
      failure =
          Optional.of(
              e instanceof FileSystemException ? e.toString() : String.valueOf(e.getMessage()));
      throw e;
    }
  }

  private void writeLedShards(DeliveryLogSettings settings)
      throws IOException, QueueException, InterruptedException {
    if (!isRepaired) {
      files.repair();
      isRepaired = true;
    }
    Optional<AddressHashes> hashes = Optional.empty();
    if (settings.hashAddresses()) {
      key.refresh(true);
      hashes =
          Optional.of(
              new AddressHashes(
                  key.get()
                      .orElseThrow(() -> new IOException("cannot read the secret " + SECRET))));
    }
    MessageHistory history = queue.history();
    EventCursor now = history.now();
    for (int shard = 0; shard < now.shards().size(); shard++) {
      OptionalLong applied = queue.ledShardIndex(shard);
      if (applied.isPresent()) {
        EventCursor none = new EventCursor(List.of(), now.origin());
        Position last = new Position(applied.getAsLong(), Position.END.ordinal());
        writeShard(
            shard, history, none.with(shard, position(shard)), none.with(shard, last), hashes);
      }
    }
  }

  private Position position(int shard) {
    return Comparators.max(stored(shard), written.getOrDefault(shard, Position.START));
  }

  private Position stored(int shard) {
    return queue
        .entries()
        .value(DeliveryLogPositions.NAMESPACE, String.valueOf(shard))
        .orElse(Position.START);
  }

  private void writeShard(
      int shard,
      MessageHistory history,
      EventCursor from,
      EventCursor end,
      Optional<AddressHashes> hashes)
      throws IOException, QueueException, InterruptedException {
    EventCursor cursor = from;
    for (int pages = 0; pages < PAGES_MAX; pages++) {
      StreamPage page = history.between(cursor, end, MessageHistory.PAGE_MAX);
      if (page.end().of(shard).equals(cursor.of(shard))) {
        return;
      }
      // The queue needs the rest of the disk.
      if (queue.isDiskLow()) {
        throw new IOException("the disk is nearly full");
      }
      // What was deleted before the log was enabled is no gap.
      files.append(lines(page, page.gap() && !from.isStart(), shard, hashes));
      cursor = page.end();
      written.put(shard, cursor.of(shard));
    }
  }

  private byte[] lines(StreamPage page, boolean gap, int shard, Optional<AddressHashes> hashes)
      throws IOException {
    StringWriter lines = new StringWriter();
    try (JsonGenerator json = Json.generator(lines)) {
      json.setRootValueSeparator(null);
      if (gap) {
        LOG.warn("events were deleted before the delivery log had them shard={}", shard);
        json.writeStartObject();
        json.writeStringField(
            "id", "gap-" + shard + "-" + EventCursor.format(page.end().of(shard)));
        json.writeStringField("type", "gap");
        json.writeStringField("time", clock.instant().truncatedTo(ChronoUnit.MILLIS).toString());
        json.writeEndObject();
        json.writeRaw('\n');
      }
      for (StreamPage.Item item : page.events()) {
        events.write(json, logged(item.event(), hashes), item.id());
        json.writeRaw('\n');
      }
    }
    return lines.toString().getBytes(UTF_8);
  }

  /** Returns an event without the content of its message, and with hashes if they are wanted. */
  private static MessageEvent logged(MessageEvent event, Optional<AddressHashes> hashes) {
    MessageSummary message = event.message();
    Envelope.Builder envelope = message.envelope().toBuilder().clearSubject().clearMetadata();
    StoredEvent.Builder what = event.what().toBuilder();
    hashes.ifPresent(hash -> {
      envelope.setSender(hash.address(envelope.getSender())).clearNotes();
      what.setReply(hash.text(what.getReply(), event.recipient(), message.envelope().getSender()))
          .setOperation(hash.text(what.getOperation()));
      if (what.hasCluster()) {
        AddClusterEvent.Builder cluster = what.getClusterBuilder();
        cluster
            .setRecipient(hash.address(cluster.getRecipient()))
            .setText(hash.text(cluster.getText()));
      }
    });
    return new MessageEvent(
        new MessageSummary(
            message.id(),
            envelope.build(),
            message.contentBytes(),
            message.recipients(),
            message.endedMillis()),
        event.position(),
        hashes.map(hash -> hash.address(event.recipient())).orElse(event.recipient()),
        what.build());
  }

  private void commit() throws IOException, QueueException {
    files.sync();
    queue
        .entries()
        .overwrite(
            written.keySet().stream()
                .map(shard ->
                    DeliveryLogPositions.NAMESPACE.put(String.valueOf(shard), position(shard), 0))
                .toList());
    written.clear();
  }
}
