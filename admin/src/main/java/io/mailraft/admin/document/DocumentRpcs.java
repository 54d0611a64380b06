package io.mailraft.admin.document;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.mailraft.admin.call.Caller;
import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.ApplyDocumentResponse;
import io.mailraft.api.admin.ConfirmDocumentRequest;
import io.mailraft.api.admin.ConfirmDocumentResponse;
import io.mailraft.api.admin.DocumentHistoryResponse;
import io.mailraft.api.admin.DocumentVersion;
import io.mailraft.api.admin.EditDocumentRequest;
import io.mailraft.api.admin.EditDocumentResponse;
import io.mailraft.api.admin.GetDocumentRequest;
import io.mailraft.api.admin.GetDocumentResponse;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.document.HiddenCredentials;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.value.Durations;
import io.mailraft.queue.cluster.ClusterDocuments;
import io.mailraft.queue.cluster.DocumentConfirmation;
import io.mailraft.queue.control.ClusterDocument;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.DocumentHistory;
import io.mailraft.queue.model.NameRegistry;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.runtime.shell.ShellCommand;
import io.mailraft.runtime.task.ComputePool;
import io.mailraft.security.account.Account;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls of the admin API for the cluster document. Errors are gRPC statuses. */
public final class DocumentRpcs {
  private static final Logger LOG = LoggerFactory.getLogger(DocumentRpcs.class);
  private static final int AUTHOR_CHARS_MAX = 200;
  private static final int COMMENT_CHARS_MAX = 1000;
  private static final int NAME_CHARS_MAX = 1000;

  /** Limit of an error description, which is sent in a response header. */
  private static final int DESCRIPTION_CHARS_MAX = 20_000;

  /** Longer than a change takes. */
  private static final Duration CONFIRM_MIN = Duration.ofSeconds(30);

  private static final Duration CONFIRM_MAX = Duration.ofDays(7);
  private static final int DIFF_CHARS_MAX = 1 << 20;

  /** Shorter than the timeout of clients. Covers one election. */
  private static final Duration APPLY_TIMEOUT = Duration.ofSeconds(8);

  /** Time for this replica to reach the version that the author has seen on another node. */
  private static final Duration LAG_MAX = Duration.ofSeconds(3);

  /**
   * Attempts if concurrent changes replace the document and the author expects no specific version.
   */
  private static final int TRIES_MAX = 5;

  private final ClusterDocuments documents;
  private final Supplier<Map<String, DeliveryCounts>> openDeliveries;
  private final Supplier<ClusterState> cluster;
  private final DocumentConfirmation confirmation;
  private final Predicate<String> secretExists;
  private final Supplier<Stream<Account>> accounts;
  private final Supplier<NameRegistry> names;
  private final HeldMail heldMail;

  /** Mail that waits for an operation of an operator. */
  @FunctionalInterface
  public interface HeldMail {
    /** Moves the held mail of removed zones to another zone. */
    void move(List<String> removedZones, String zone, String author);
  }

  /**
   * @param cluster returns the state of the cluster
   * @param openDeliveries returns the number of open deliveries of each zone in the cluster
   * @param secretExists returns whether the cluster has a secret with this name
   */
  public DocumentRpcs(
      ClusterDocuments documents,
      Supplier<Map<String, DeliveryCounts>> openDeliveries,
      Supplier<ClusterState> cluster,
      DocumentConfirmation confirmation,
      Predicate<String> secretExists,
      Supplier<Stream<Account>> accounts,
      Supplier<NameRegistry> names,
      HeldMail heldMail) {
    this.names = names;
    this.accounts = accounts;
    this.heldMail = heldMail;
    this.secretExists = secretExists;
    this.confirmation = confirmation;
    this.cluster = cluster;
    this.documents = documents;
    this.openDeliveries = openDeliveries;
  }

  /** Validates a document and applies it as the next version. */
  public ApplyDocumentResponse apply(ApplyDocumentRequest request) {
    String name = request.getName().isEmpty() ? "cluster document" : request.getName();
    checkText("name", name, 1, NAME_CHARS_MAX);
    checkText("author", request.getAuthor(), 1, AUTHOR_CHARS_MAX);
    checkText(
        request.getReason().isEmpty() ? "comment" : "reason",
        reason(request),
        0,
        COMMENT_CHARS_MAX);
    ClusterDocumentYaml.Parsed next;
    try {
      next =
          ComputePool.SHARED.run(
              "cluster document", () -> ClusterDocumentYaml.read(request.getYaml(), name));
    } catch (ConfigException e) {
      throw error(Status.INVALID_ARGUMENT, String.valueOf(e.getMessage()));
    }
    if (next.isEmpty()) {
      // Perhaps the output of a command that failed.
      throw error(
          Status.INVALID_ARGUMENT,
          name + ":1: the document is empty; to remove all settings, write zones: {}");
    }
    ComputePool.SHARED
        .run("script", () -> ScriptRpc.problem(next.settings()))
        .ifPresent(problem -> {
          throw error(Status.INVALID_ARGUMENT, problem);
        });
    Optional<Duration> confirm = confirmWithin(request);
    OptionalLong expected = expected(request, next);
    try {
      for (int tries = 0; tries < TRIES_MAX; tries++) {
        Optional<ApplyDocumentResponse> answer = tryApply(request, next, expected, confirm);
        if (answer.isPresent()) {
          return answer.get();
        }
      }
    } catch (QueueException e) {
      if (e.reason() == QueueException.Reason.INVALID) {
        throw error(Status.INVALID_ARGUMENT, String.valueOf(e.getMessage()));
      }
      if (e.reason() == QueueException.Reason.OLDER_NODE) {
        throw error(Status.FAILED_PRECONDITION, String.valueOf(e.getMessage()));
      }
      throw error(
          Status.UNAVAILABLE,
          "the result is unknown; check with \"mailraft config history\": " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw error(Status.UNAVAILABLE, "this node is stopping");
    }
    throw error(
        Status.ABORTED,
        "nothing was changed: other changes replaced the cluster document at the same time; try"
            + " again");
  }

  /**
   * Tries to replace the current version.
   *
   * @return empty if another change came first and the author expects no specific version
   */
  private Optional<ApplyDocumentResponse> tryApply(
      ApplyDocumentRequest request,
      ClusterDocumentYaml.Parsed next,
      OptionalLong expected,
      Optional<Duration> confirm)
      throws QueueException, InterruptedException {
    if (expected.isPresent() && !documents.await(expected.getAsLong(), LAG_MAX)) {
      LOG.info("cluster document version not found version={}", expected.getAsLong());
    }
    ClusterDocument present = documents.present();
    boolean conflicts = expected.isPresent() && expected.getAsLong() != present.version();
    // A client that got no answer repeats its request. The document can then be in force already.
    boolean repeated =
        conflicts
            && Long.compareUnsigned(expected.getAsLong(), present.version()) < 0
            && DocumentDiff.same(present.yaml(), next.body());
    if (conflicts && !repeated) {
      throw conflict(expected.getAsLong(), present);
    }
    Map<String, String> reroutes = reroutes(request, next, present);
    long nextVersion = present.version() + 1;
    boolean changed =
        !DocumentDiff.same(present.yaml(), next.body()) || !reroutes.equals(present.reroutes());
    if (changed && repeated) {
      throw conflict(expected.getAsLong(), present);
    }
    Optional<DocumentConfirmation.Pending> pending = confirmation.pending();
    if (changed) {
      checkNotPending(pending, next.body());
    }
    DocumentNames unknown = new DocumentNames(next.settings(), names.get());
    if (changed && !request.getForce()) {
      List<String> objections =
          new ArrayList<>(
              ChangeSafety.missingSecrets(settings(present), next.settings(), secretExists));
      objections.addAll(ChangeSafety.refusedWebhooks(settings(present), next.settings()));
      List<String> missing =
          new ArrayList<>(ChangeSafety.missingZones(next.settings(), accounts.get()));
      settings(present)
          .ifPresent(
              current -> missing.removeAll(ChangeSafety.missingZones(current, accounts.get())));
      objections.addAll(missing);
      objections.addAll(unknown.objections(storedSettings()));
      ChangeSafety.objection(zones(present), settings(present), next.settings(), cluster.get())
          .ifPresent(objections::add);
      if (!objections.isEmpty()) {
        throw error(
            Status.FAILED_PRECONDITION,
            "nothing was changed; to apply the document anyway, use --force:\n"
                + String.join("\n", objections));
      }
    }
    ApplyDocumentResponse.Builder answer =
        ApplyDocumentResponse.newBuilder()
            .setVersion(changed ? nextVersion : present.version())
            .setPreviousVersion(present.version())
            .setChanged(changed)
            .setDryRun(request.getDryRun())
            .setDiff(
                DocumentDiff.between(
                    title(present.version()),
                    present.yaml(),
                    title(nextVersion),
                    next.body(),
                    DIFF_CHARS_MAX))
            .putAllReroutes(reroutes)
            .addAllWarnings(ChangeSafety.unowned(next.settings(), cluster.get()))
            .addAllWarnings(ChangeSafety.withoutReporters(next.settings()))
            .addAllWarnings(unknown.warnings());
    if (!changed) {
      // The author must learn that the document ends, although it is in force.
      pending.ifPresent(found ->
          answer.setPreviousVersion(found.previous()).setConfirmUntilMillis(found.untilMillis()));
    } else if (pending.isPresent() && confirm.isPresent()) {
      answer.addWarnings(
          "this change needs no confirmation, because it replaces a version that is not confirmed");
    }
    ClusterDocuments.Change change =
        new ClusterDocuments.Change(
            present.version(), next.body(), request.getAuthor(), reason(request), reroutes);
    if (changed && request.getDryRun()) {
      documents.check(change);
    } else if (changed) {
      OptionalLong version = replace(change, confirm.filter(_ -> pending.isEmpty()));
      if (version.isEmpty() && expected.isPresent()) {
        throw conflict(expected.getAsLong(), documents.present());
      }
      if (version.isEmpty()) {
        return Optional.empty();
      }
      confirmation
          .pending()
          .filter(own -> own.version() == version.getAsLong())
          .ifPresent(own -> answer.setConfirmUntilMillis(own.untilMillis()));
      LOG.info(
          "cluster document replaced version={} author=\"{}\"",
          version.getAsLong(),
          request.getAuthor());
      moveHeldMail(reroutes, request.getAuthor());
    }
    return Optional.of(answer.build());
  }

  /**
   * Stores a document together with its deadline, if it has one.
   *
   * @return the new version; empty if another change came first
   */
  private OptionalLong replace(ClusterDocuments.Change change, Optional<Duration> confirm)
      throws QueueException, InterruptedException {
    // A deadline of a document that cannot be stored would delay the next change.
    documents.check(change);
    boolean mayReplace =
        confirm.isPresent()
            ? confirmation.begin(change, confirm.get())
            : confirmation.beginWithoutDeadline(change);
    if (!mayReplace) {
      if (documents.await(change.expectedVersion() + 1, LAG_MAX)) {
        return OptionalLong.empty();
      }
      throw error(
          Status.ABORTED,
          "nothing was changed: another change of the cluster document is in progress; try again");
    }
    OptionalLong version = documents.replace(change, APPLY_TIMEOUT);
    if (version.isEmpty() && confirm.isPresent()) {
      confirmation.abandon(change);
    }
    return version;
  }

  private Iterator<ClusterDocumentSettings> storedSettings() {
    return documents.versions().stream()
        .map(stored -> documents.version(stored.version()).flatMap(DocumentRpcs::settings))
        .filter(Optional::isPresent)
        .map(Optional::orElseThrow)
        .iterator();
  }

  /** Returns the text of the current version with some values changed. Applies nothing. */
  public EditDocumentResponse edit(EditDocumentRequest request) {
    ClusterDocument present = documents.present();
    long expected = request.getExpectedVersion();
    if (expected != 0 && expected != present.version()) {
      throw error(
          Status.ABORTED,
          "the cluster document is at version %d, by %s, but the change is based on version %s; begin the change again"
              .formatted(present.version(), present.author(), Long.toUnsignedString(expected)));
    }
    try {
      return EditDocumentResponse.newBuilder()
          .setVersion(present.version())
          .setYaml(
              ComputePool.SHARED.run(
                  "cluster document",
                  () -> DocumentEdits.apply(present.yaml(), request.getEditsList())))
          .build();
    } catch (ConfigException e) {
      throw error(Status.INVALID_ARGUMENT, String.valueOf(e.getMessage()));
    }
  }

  /**
   * Moves held mail at once, so that lists and filters do not show removed zones. Own zones of
   * accounts keep theirs.
   */
  private void moveHeldMail(Map<String, String> reroutes, String author) {
    Map<String, DeliveryCounts> counts = openDeliveries.get();
    Set<String> own =
        accounts
            .get()
            .flatMap(account -> account.limits().policy().ownZone().stream())
            .collect(Collectors.toSet());
    reroutes.keySet().stream()
        .filter(zone -> !own.contains(zone))
        .filter(zone -> counts.getOrDefault(zone, DeliveryCounts.ZERO).held() > 0)
        .collect(Collectors.groupingBy(reroutes::get))
        .forEach((target, removed) -> heldMail.move(removed, target, author));
  }

  private static Optional<Duration> confirmWithin(ApplyDocumentRequest request) {
    if (request.getConfirm().isEmpty()) {
      return Optional.empty();
    }
    try {
      Duration within = Durations.parse(request.getConfirm());
      if (within.compareTo(CONFIRM_MIN) >= 0 && within.compareTo(CONFIRM_MAX) <= 0) {
        return Optional.of(within);
      }
      throw new IllegalArgumentException(
          "%s is not in %s to %s"
              .formatted(
                  request.getConfirm(),
                  Durations.format(CONFIRM_MIN),
                  Durations.format(CONFIRM_MAX)));
    } catch (IllegalArgumentException e) {
      throw error(Status.INVALID_ARGUMENT, "confirm: " + e.getMessage());
    }
  }

  /**
   * Refuses a change while the current version waits for its confirmation, unless the change
   * restores the previous version. Otherwise the deadline would be lost.
   */
  private void checkNotPending(Optional<DocumentConfirmation.Pending> pending, String next) {
    boolean restores =
        pending
            .flatMap(found -> documents.version(found.previous()))
            .filter(previous -> DocumentDiff.same(previous.yaml(), next))
            .isPresent();
    if (pending.isPresent() && !restores) {
      throw error(
          Status.FAILED_PRECONDITION,
          "nothing was changed: "
              + describe(pending.get())
              + "; first run mailraft config confirm, or "
              + ShellCommand.of("mailraft config rollback %s", pending.get().previous()));
    }
  }

  /** Describes a pending confirmation. */
  static String describe(DocumentConfirmation.Pending pending) {
    return "version %d of the cluster document waits for its confirmation; without it, version %d returns at %s"
        .formatted(
            pending.version(),
            pending.previous(),
            Instant.ofEpochMilli(pending.untilMillis()).truncatedTo(ChronoUnit.SECONDS));
  }

  /** Keeps the current version, which waits for its confirmation. */
  public ConfirmDocumentResponse confirm(ConfirmDocumentRequest request) {
    long current = documents.present().version();
    if (request.getVersion() != 0 && request.getVersion() != current) {
      throw error(
          Status.ABORTED,
          "nothing was confirmed: the cluster document is at version %d, not %s; see mailraft config history"
              .formatted(current, Long.toUnsignedString(request.getVersion())));
    }
    try {
      DocumentConfirmation.Pending confirmed =
          confirmation
              .confirm(current)
              .orElseThrow(() ->
                  error(
                      Status.FAILED_PRECONDITION,
                      "no version of the cluster document waits for a confirmation; mailraft"
                          + " config history shows whether it was rolled back"));
      LOG.info("cluster document confirmed version={}", confirmed.version());
      return ConfirmDocumentResponse.newBuilder().setVersion(confirmed.version()).build();
    } catch (QueueException e) {
      throw error(Status.UNAVAILABLE, "the result is unknown, try again: " + e.getMessage());
    }
  }

  private static OptionalLong expected(
      ApplyDocumentRequest request, ClusterDocumentYaml.Parsed next) {
    long requested = request.getExpectedVersion();
    if (requested == 0) {
      return next.version();
    }
    if (next.version().isPresent() && next.version().getAsLong() != requested) {
      throw error(
          Status.INVALID_ARGUMENT,
          "the document is based on version %d, but the request expects version %s"
              .formatted(next.version().getAsLong(), Long.toUnsignedString(requested)));
    }
    return OptionalLong.of(requested);
  }

  private Map<String, String> reroutes(
      ApplyDocumentRequest request, ClusterDocumentYaml.Parsed next, ClusterDocument present) {
    try {
      return new ReroutePlan(
              request.getReroutesMap(),
              zones(present),
              next.settings().zones().keySet(),
              openDeliveries.get())
          .after(present.reroutes());
    } catch (IllegalArgumentException e) {
      throw error(Status.INVALID_ARGUMENT, String.valueOf(e.getMessage()));
    } catch (ReroutePlan.HeldMailException e) {
      throw error(Status.FAILED_PRECONDITION, String.valueOf(e.getMessage()));
    }
  }

  /**
   * Returns the zones of a stored document. If the document is invalid, returns all zones with open
   * deliveries, so that all of them are checked.
   */
  private Set<String> zones(ClusterDocument document) {
    return settings(document)
        .map(settings -> settings.zones().keySet())
        .orElseGet(() -> openDeliveries.get().keySet());
  }

  /** Returns the settings of a stored document; empty if the document is invalid. */
  private static Optional<ClusterDocumentSettings> settings(ClusterDocument document) {
    try {
      return Optional.of(ClusterDocumentYaml.parse(document.yaml(), title(document.version())));
    } catch (ConfigException e) {
      LOG.warn("cannot parse cluster document version={}", document.version(), e);
      return Optional.empty();
    }
  }

  private StatusRuntimeException conflict(long expected, ClusterDocument present) {
    String state =
        "nothing was changed: the cluster document is at version "
            + present.version()
            + (present.version() == 0 ? "" : ", by " + present.author())
            + ", but the change is based on version "
            + Long.toUnsignedString(expected);
    if (Long.compareUnsigned(expected, present.version()) > 0) {
      return error(Status.ABORTED, state + ", which does not exist in this cluster");
    }
    String advice = "get the current version and repeat the change there";
    return documents
        .version(expected)
        .map(base ->
            error(
                Status.ABORTED,
                state
                    + ".\nIf your document contains the following changes, set its version to "
                    + present.version()
                    + ". Otherwise "
                    + advice
                    + ":\n"
                    + DocumentDiff.between(
                        title(expected),
                        base.yaml(),
                        title(present.version()),
                        present.yaml(),
                        DIFF_CHARS_MAX)))
        .orElseGet(() -> error(Status.ABORTED, state + ", which is no longer stored; " + advice));
  }

  /** Returns a version of the document, by default the current one. */
  public GetDocumentResponse get(GetDocumentRequest request, Caller caller) {
    long requested = request.getVersion();
    ClusterDocument document =
        requested == 0
            ? documents.present()
            : documents
                .version(requested)
                .orElseThrow(() ->
                    error(
                        Status.NOT_FOUND,
                        "cluster document %s not found; available versions: %s"
                            .formatted(Long.toUnsignedString(requested), availableVersions())));
    if (document.version() == 0) {
      throw error(
          Status.NOT_FOUND,
          "this cluster has no document yet; create one with mailraft config apply");
    }
    String yaml =
        caller.seesCredentials()
            ? document.yaml()
            : ComputePool.SHARED.run(
                "hiding credentials", () -> HiddenCredentials.document(document.yaml()));
    GetDocumentResponse.Builder answer = GetDocumentResponse.newBuilder();
    if (request.getSectionsCount() > 0) {
      answer.setJson(json(yaml, request.getSectionsList()));
    } else {
      answer.setYaml(
          request.getWithVersion()
              ? ClusterDocumentYaml.withVersion(yaml, document.version())
              : yaml);
    }
    return answer
        .setVersion(document.version())
        .setAuthor(document.author())
        .setTimeMillis(document.stampMillis())
        .setComment(document.comment())
        .putAllReroutes(document.reroutes())
        .setConfirmUntilMillis(
            confirmation
                .pending()
                .filter(pending -> pending.version() == document.version())
                .map(DocumentConfirmation.Pending::untilMillis)
                .orElse(0L))
        .build();
  }

  private static String json(String yaml, List<String> sections) {
    try {
      return ComputePool.SHARED.run("cluster document", () -> DocumentEdits.json(yaml, sections));
    } catch (ConfigException e) {
      throw error(Status.FAILED_PRECONDITION, String.valueOf(e.getMessage()));
    }
  }

  private String availableVersions() {
    var versions = documents.versions();
    return versions.isEmpty()
        ? "none"
        : versions.getLast().version() + " to " + versions.getFirst().version();
  }

  /** Returns all stored versions. */
  public DocumentHistoryResponse history() {
    DocumentHistoryResponse.Builder answer = DocumentHistoryResponse.newBuilder();
    for (DocumentHistory.Version version : documents.versions()) {
      answer.addVersions(
          DocumentVersion.newBuilder()
              .setVersion(version.version())
              .setAuthor(version.author())
              .setTimeMillis(version.stampMillis())
              .setComment(version.comment())
              .setYamlBytes(version.yamlBytes()));
    }
    return answer.build();
  }

  private static String title(long version) {
    return "cluster document " + version;
  }

  private static String reason(ApplyDocumentRequest request) {
    if (request.getReason().isEmpty()) {
      return request.getComment();
    }
    if (!request.getComment().isEmpty() && !request.getComment().equals(request.getReason())) {
      throw new IllegalArgumentException("reason and comment differ; give only the reason");
    }
    return request.getReason();
  }

  private static void checkText(String field, String text, int min, int max) {
    if (text.length() < min || text.length() > max) {
      throw error(
          Status.INVALID_ARGUMENT,
          "%s: %d characters; expected %d to %d".formatted(field, text.length(), min, max));
    }
    if (text.chars().anyMatch(Character::isISOControl)) {
      throw error(Status.INVALID_ARGUMENT, field + ": must not contain control characters");
    }
  }

  private static StatusRuntimeException error(Status status, String text) {
    return status
        .withDescription(
            DocumentDiff.truncate(text.lines().toList(), DESCRIPTION_CHARS_MAX).stripTrailing())
        .asRuntimeException();
  }
}
