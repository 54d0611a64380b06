package io.mailraft.ingress.http.v1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Throwables;
import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.http.json.JsonReader;
import io.mailraft.http.server.ApiError;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.ApiClient;
import io.mailraft.ingress.http.submission.BatchRunner;
import io.mailraft.ingress.http.submission.ErrorMapper;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.RefusalLog;
import io.mailraft.ingress.http.submission.RequestPreconditions;
import io.mailraft.mail.InputException;
import io.mailraft.mail.spool.Spool;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.memory.HeapBudget;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.runtime.memory.HeapShare;
import io.mailraft.runtime.task.ComputePool;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * POST /v1/messages/batch: many messages in one request, each with its own result.
 *
 * <p>The request, the merged messages and the results are spooled to files. Only the template and
 * the messages that are being submitted are in memory, within a limit for all batches together. A
 * few messages are submitted at a time, so that they share log entries. Each message is submitted
 * independently of the others, unless the format asks for all or none.
 */
public final class BatchEndpoint implements RefusalLog.Call {
  static final String DATA = "data";
  static final int MESSAGES_MAX = 1_000;
  static final int BODY_BYTES_MAX = 16 << 20;

  private static final int BLOCK_BYTES = 16 << 10;

  /** Room for a batch of 100 messages for each of two clients. */
  private static final long STAGING_BYTES_MIN = 200L * BLOCK_BYTES;

  private static final Duration STAGING_RETRY = Duration.ofMillis(100);
  private static final int STAGING_TRIES_MAX = 200;

  private static final int STRING_CHARS_MAX = 1 << 20;
  private static final HeapBudget UNLIMITED = new HeapBudget(Long.MAX_VALUE);
  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

  private final HttpSubmissionContext context;
  private final Spool spools;
  private final MessageSubmitter submitter;
  private final Format format;

  /**
   * Limit of the messages that wait for the rest of their batch. Each holds a piece of the memory
   * for uploads, so they get only a quarter of it.
   */
  private final HeapBudget stagingLimit =
      new HeapBudget(Math.max(STAGING_BYTES_MIN, HeapShare.UPLOADS.limit() / 4));

  /** Format of the responses. */
  public interface Format {
    /**
     * Returns whether no message may be sent if one is refused.
     *
     * @throws InputException if the batch is too large
     */
    boolean allOrNone(HttpCall exchange, int messages) throws IOException;

    /**
     * Returns the response to a batch.
     *
     * @param spool file that the response can use
     */
    BatchResponse response(SpoolFile spool, int messages);
  }

  /** Format of {@code POST /v1/messages/batch}. */
  static final Format V1 =
      new Format() {
        @Override
        public boolean allOrNone(HttpCall exchange, int messages) {
          return false;
        }

        @Override
        public BatchResponse response(SpoolFile spool, int messages) {
          return new BatchResults(spool, messages);
        }
      };

  public BatchEndpoint(
      HttpSubmissionContext context, Spool spools, MessageSubmitter submitter, Format format) {
    this.context = context;
    this.spools = spools;
    this.submitter = submitter;
    this.format = format;
  }

  /** Data that all messages of a batch share. */
  private record Batch(
      SpoolFile text,
      Optional<ObjectNode> template,
      int templateBytes,
      ApiClient client,
      Optional<IdempotencyKeyHeader> idempotencyKey,
      BatchResponse results,
      List<RefusalLog> logs) {}

  @Override
  public void serve(HttpCall exchange, RefusalLog log) throws IOException, QueueException {
    QueryParameters.of(exchange);
    RequestPreconditions.json(exchange, context);
    ApiClient client = RequestPreconditions.sender(exchange, context, log);
    Optional<IdempotencyKeyHeader> idempotencyKey = IdempotencyKeyHeader.of(exchange, client);
    if (exchange.contentLength().orElse(0) > BODY_BYTES_MAX) {
      throw tooLarge();
    }
    try (SpoolFile text = spools.begin();
        SpoolFile resultSpool = spools.begin()) {
      spoolBody(exchange.body(), text);
      BatchReader.Parts parts = BatchReader.read(text.read(0, text.size()));
      boolean allOrNone = format.allOrNone(exchange, parts.messages().size());
      BatchResponse results = format.response(resultSpool, parts.messages().size());
      int templateBytes = parts.template().map(BatchReader.Range::length).orElse(0);
      Optional<HeapReservation> memory =
          BatchRunner.tryAcquireTemplate(exchange.clientName(), templateBytes);
      if (memory.isEmpty()) {
        throw busy();
      }
      try {
        Optional<ObjectNode> template = Optional.empty();
        if (parts.template().isPresent()) {
          template = Optional.of(tree(text, parts.template().get()));
        }
        List<RefusalLog> logs = parts.messages().stream().map(_ -> log.addPart()).toList();
        Batch batch =
            new Batch(text, template, templateBytes, client, idempotencyKey, results, logs);
        if (allOrNone) {
          try (HeapReservation staging = stagingLimit.share(exchange.clientName())) {
            awaitRoom(exchange, staging, parts.messages().size());
            submitAllOrNone(exchange, parts.messages(), batch);
          }
        } else {
          forEach(
              exchange,
              parts.messages(),
              batch,
              index ->
                  report(
                      index,
                      parts.messages().get(index),
                      batch,
                      () ->
                          submitItem(
                              submitter,
                              parts.messages().get(index),
                              idempotencyKey.map(key -> key.item(index, 0)),
                              batch,
                              logs.get(index))));
        }
      } finally {
        memory.get().close();
      }
      results.send(exchange);
    }
  }

  /** Commits the messages after all of them have passed their checks, hooks and quotas. */
  private void submitAllOrNone(HttpCall exchange, List<BatchReader.Item> items, Batch batch)
      throws IOException, QueueException {
    List<StagedMessage> messages =
        items.stream()
            .map(_ ->
                new StagedMessage(
                    context.context().uploads(), context.heap().share(exchange.clientName())))
            .toList();
    Map<Integer, MessageSubmitter.Submitted> staged = new ConcurrentHashMap<>();
    NavigableMap<Integer, Exception> refusals = new ConcurrentSkipListMap<>();
    try {
      forEach(
          exchange,
          items,
          batch,
          index -> {
            try {
              if (refusals.headMap(index).isEmpty()) {
                staged.put(
                    index,
                    submitItem(
                        submitter.staging(messages.get(index)),
                        items.get(index),
                        batch.idempotencyKey().map(key -> key.item(index, items.size())),
                        batch,
                        batch.logs().get(index)));
              }
            } catch (IOException | QueueException e) {
              refusals.put(index, e);
            }
          });
      if (!refusals.isEmpty()) {
        for (int i = 0; i < items.size(); i++) {
          batch.logs().get(i).findAddresses(open(batch.text(), items.get(i).range()));
        }
        Throwables.throwIfInstanceOf(refusals.firstEntry().getValue(), QueueException.class);
        throw (IOException) refusals.firstEntry().getValue();
      }
      // The commits continue if the client has left, so that no batch is sent in part.
      try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
        List<Future<?>> commits = new ArrayList<>();
        staged.forEach((index, submitted) ->
            commits.add(
                threads.submit(() -> {
                  report(
                      index, items.get(index), batch, () -> commit(messages.get(index), submitted));
                  return index;
                })));
        BatchRunner.await(commits);
      }
    } finally {
      messages.forEach(StagedMessage::close);
    }
  }

  private static MessageSubmitter.Submitted commit(
      StagedMessage message, MessageSubmitter.Submitted staged) throws QueueException {
    return message.commit().map(staged::committedAs).orElse(staged);
  }

  /** Waits for earlier batches, because the libraries do not repeat a refused one. */
  private static void awaitRoom(HttpCall exchange, HeapReservation staging, int messages)
      throws IOException {
    for (int tries = 1;
        staging.take((long) messages * BLOCK_BYTES) != HeapReservation.Result.TAKEN;
        tries++) {
      if (tries == STAGING_TRIES_MAX) {
        throw busy();
      }
      exchange.checkClientWaits();
      try {
        Thread.sleep(STAGING_RETRY); // The budget has no waiters that it could wake.
      } catch (InterruptedException e) {
        throw BatchRunner.interrupted(e);
      }
    }
  }

  private static ApiException busy() {
    return new ApiException(
        HttpStatus.SERVICE_UNAVAILABLE,
        "Busy",
        "the memory for batches is in use; try again later",
        Optional.of(RETRY_AFTER));
  }

  private static InputException tooLarge() {
    return new InputException(
        InputException.Fault.TOO_LARGE,
        "the batch is larger than " + BODY_BYTES_MAX + " bytes; split it");
  }

  private static void spoolBody(InputStream in, SpoolFile text) throws IOException {
    byte[] block = new byte[BLOCK_BYTES];
    for (int count = in.read(block); count >= 0; count = in.read(block)) {
      if (text.size() + count > BODY_BYTES_MAX) {
        throw tooLarge();
      }
      text.write(block, 0, count);
    }
  }

  /** Submission of one message. */
  @FunctionalInterface
  private interface Submission {
    MessageSubmitter.Submitted run() throws IOException, QueueException;
  }

  private static void forEach(
      HttpCall exchange, List<BatchReader.Item> items, Batch batch, BatchRunner.Step step)
      throws IOException {
    BatchRunner.forEach(
        exchange,
        items.size(),
        index -> items.get(index).range().length() + batch.templateBytes(),
        step);
  }

  /** Submits a message and records its result. A failure does not affect other messages. */
  private static void report(int index, BatchReader.Item item, Batch batch, Submission submission)
      throws IOException {
    MessageSubmitter.Submitted submitted;
    try {
      submitted = submission.run();
    } catch (IOException | QueueException | RuntimeException e) {
      refuse(index, item, batch, e);
      return;
    } catch (Error e) {
      refuse(index, item, batch, new IllegalStateException(e));
      return;
    }
    batch.logs().get(index).onAccepted();
    batch.results().accepted(index, submitted);
  }

  private static void refuse(int index, BatchReader.Item item, Batch batch, Exception cause)
      throws IOException {
    ApiError error = ErrorMapper.of(cause, "message " + index + " of a batch");
    batch.results().refused(index, error);
    RefusalLog log = batch.logs().get(index);
    log.findAddresses(open(batch.text(), item.range()));
    log.onRefused(error);
  }

  private MessageSubmitter.Submitted submitItem(
      MessageSubmitter target,
      BatchReader.Item item,
      Optional<IdempotencyKeyHeader> itemKey,
      Batch batch,
      RefusalLog log)
      throws IOException, QueueException {
    if (batch.template().isEmpty() && !item.hasData()) {
      try (HeapReservation heap = heap()) {
        return target.submit(open(batch.text(), item.range()), batch.client(), itemKey, heap, log);
      }
    }
    ObjectNode fields = tree(batch.text(), item.range());
    try (HeapReservation heap = heap();
        SpoolFile merged = spools.begin()) {
      try (OutputStream out = merged.output()) {
        ObjectNode template = batch.template().orElseGet(Json::object);
        ComputePool.SHARED.run(
            "template",
            () -> {
              TemplateMerger.merge(template, fields, out);
              return merged;
            });
      }
      return target.submit(merged.read(0, merged.size()), batch.client(), itemKey, heap, log);
    }
  }

  /**
   * Returns an unlimited reservation, because {@link BatchRunner} already accounts for the memory.
   */
  private static HeapReservation heap() {
    return UNLIMITED.share("batches");
  }

  private static InputStream open(SpoolFile text, BatchReader.Range part) {
    return text.read(part.offset(), part.length());
  }

  private ObjectNode tree(SpoolFile text, BatchReader.Range part) throws IOException {
    try (HeapReservation heap = heap();
        SpoolFile spool = spools.begin();
        JsonReader reader = new JsonReader(open(text, part), spool, heap, BODY_BYTES_MAX)) {
      reader.next();
      JsonNode tree = reader.tree(STRING_CHARS_MAX);
      reader.end();
      if (tree instanceof ObjectNode fields) {
        return fields;
      }
      throw reader.invalid("must be an object");
    }
  }
}
