package io.mailraft.admin;

import static io.mailraft.admin.call.ErrorStatus.error;
import static io.mailraft.admin.call.ErrorStatus.respond;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.mailraft.admin.audit.AuditEntries;
import io.mailraft.api.admin.AuditChange;
import io.mailraft.api.admin.BackupPart;
import io.mailraft.api.admin.BackupsGrpc;
import io.mailraft.api.admin.BeginRestoreRequest;
import io.mailraft.api.admin.BeginRestoreResponse;
import io.mailraft.api.admin.CreateBackupRequest;
import io.mailraft.api.admin.RecordBackupRequest;
import io.mailraft.api.admin.RecordBackupResponse;
import io.mailraft.api.admin.RestoreRecordsRequest;
import io.mailraft.api.admin.RestoreRecordsResponse;
import io.mailraft.api.backup.BackupEnd;
import io.mailraft.api.backup.BackupHeader;
import io.mailraft.api.backup.BackupRecord;
import io.mailraft.config.MailraftConfig;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.recovery.BackupRestorer;
import io.mailraft.replication.store.StoreException;
import io.mailraft.security.secrets.SecretsKey;
import io.mailraft.security.secrets.SecretsKeyAgreement;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** gRPC service for backups. Each backup has a virtual thread. */
public final class BackupService extends BackupsGrpc.BackupsImplBase {
  private static final Logger LOG = LoggerFactory.getLogger(BackupService.class);
  private static final int BACKUPS_MAX = 2;

  private static final int READY_CHECK_MILLIS = 1000;

  /** A waiting backup keeps deleted mail on the disk. */
  private static final Duration STALL_MAX = Duration.ofMinutes(5);

  /** Kinds of changes in the audit log that a restore does not undo. */
  private static final Set<String> KINDS_OF_NODES = Set.of("cluster", "node", "drain");

  private final MailraftConfig config;
  private final QueueAdministration queue;
  private final SecretsKey key;
  private final SecretsKeyAgreement agreement;
  private final InstantSource clock;
  private final String version;
  private final BackupHistory history;
  private final AuditEntries audit;
  private final Semaphore backups = new Semaphore(BACKUPS_MAX);

  /**
   * @param version version of this node
   */
  BackupService(
      MailraftConfig config,
      QueueAdministration queue,
      SecretsKey key,
      SecretsKeyAgreement agreement,
      InstantSource clock,
      String version,
      BackupHistory history,
      AuditEntries audit) {
    this.audit = audit;
    this.history = history;
    this.config = config;
    this.queue = queue;
    this.key = key;
    this.agreement = agreement;
    this.clock = clock;
    this.version = version;
  }

  @Override
  public void createBackup(CreateBackupRequest request, StreamObserver<BackupPart> observer) {
    RequestTexts.checkAuthor(request.getAuthor());
    String outdated = catchUp(request);
    if (queue.documents().present().version() == 0) {
      throw error(
          Status.FAILED_PRECONDITION,
          "this node has not copied the data of the cluster yet; use another node with --server");
    }
    if (!backups.tryAcquire()) {
      throw error(
          Status.RESOURCE_EXHAUSTED, "this node writes " + BACKUPS_MAX + " backups already");
    }
    ServerCallStreamObserver<BackupPart> call = (ServerCallStreamObserver<BackupPart>) observer;
    Semaphore ready = new Semaphore(0);
    call.setOnReadyHandler(ready::release);
    call.setOnCancelHandler(ready::release);
    Thread.ofVirtual()
        .name("backup")
        .start(() -> {
          try {
            write(request, outdated, call, ready);
          } catch (CancelledException _) {
            LOG.info("backup cancelled by its client");
          } catch (IOException | StoreException e) {
            LOG.warn("backup failed", e);
            call.onError(
                error(Status.UNAVAILABLE, "the backup failed; repeat it: " + e.getMessage()));
          } catch (RuntimeException e) {
            LOG.error("backup failed", e);
            call.onError(
                error(
                    Status.INTERNAL, "internal error; see the log of node " + config.node().id()));
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          } finally {
            backups.release();
          }
        });
  }

  /**
   * Waits until this node has all confirmed changes that belong in a backup.
   *
   * @return why a forced backup can lack some of them; empty if it has all
   */
  private String catchUp(CreateBackupRequest request) {
    try {
      queue.freshness().catchUp();
      if (request.getQueue()) {
        queue.freshness().catchUpShards();
      }
      return "";
    } catch (QueueException e) {
      String reason =
          "no majority has confirmed that the data of node %s is current (%s)"
              .formatted(config.node().id(), e.getMessage());
      if (request.getForce()) {
        return reason;
      }
      throw Status.UNAVAILABLE
          .withDescription(
              reason + "; use another node with --server, or save this data with --force")
          .withCause(e)
          .asRuntimeException();
    }
  }

  /** The client does not want the rest of the backup. */
  private static final class CancelledException extends IOException {
    private static final long serialVersionUID = 1L;
  }

  private void write(
      CreateBackupRequest request,
      String outdated,
      ServerCallStreamObserver<BackupPart> call,
      Semaphore ready)
      throws IOException, InterruptedException {
    BackupContent content =
        new BackupContent(
            config,
            version,
            clock.millis(),
            Optional.of(key),
            request.getWithKeys(),
            part -> send(part, call, ready));
    content
        .header()
        .setLevel(queue.formatLevel())
        .setQueue(request.getQueue())
        .setShards(queue.members().shards())
        .setOutdated(outdated);
    String id = content.header().getId();
    LOG.info("backup begins id={} withKeys={}", id, request.getWithKeys());
    BackupEnd end = queue.backup().write(request.getQueue(), content);
    content.end(end);
    call.onCompleted();
    LOG.info(
        "backup complete id={} documents={} entries={} messages={} deliveries={}",
        id,
        end.getDocuments(),
        end.getEntries(),
        end.getMessages(),
        end.getDeliveries());
  }

  private static void send(
      ByteString part, ServerCallStreamObserver<BackupPart> call, Semaphore ready)
      throws IOException, InterruptedException {
    long start = System.nanoTime();
    while (!call.isReady() && !call.isCancelled()) {
      if (System.nanoTime() - start > STALL_MAX.toNanos()) {
        throw new IOException("the client has not read for " + STALL_MAX.toMinutes() + " minutes");
      }
      var _ = ready.tryAcquire(READY_CHECK_MILLIS, TimeUnit.MILLISECONDS);
    }
    if (call.isCancelled()) {
      throw new CancelledException();
    }
    call.onNext(BackupPart.newBuilder().setContent(part).build());
  }

  @Override
  public void recordBackup(
      RecordBackupRequest request, StreamObserver<RecordBackupResponse> observer) {
    respond(
        observer,
        () -> {
          history.record(clock.instant());
          return RecordBackupResponse.getDefaultInstance();
        });
  }

  @Override
  public void beginRestore(
      BeginRestoreRequest request, StreamObserver<BeginRestoreResponse> observer) {
    respond(
        observer,
        () -> {
          RequestTexts.checkAuthor(request.getAuthor());
          BackupHeader header = record(request.getHeader()).getHeader();
          if (header.getId().isEmpty() || !header.getId().equals(request.getBackup())) {
            throw new IllegalArgumentException(
                "the header is not that of backup " + request.getBackup());
          }
          new RestoreKeys(key, request.getKeysList())
              .check(request, header, record(request.getEnd()).getEnd(), agreement);
          checkUnchanged();
          queue.restorer().begin(header, request.getWithoutSecrets());
          LOG.info("restore begins backup={}", header.getId());
          return BeginRestoreResponse.getDefaultInstance();
        });
  }

  /** A restore deletes the entries of the nodes. Only the audit log shows those of an operator. */
  private void checkUnchanged() throws QueueException {
    if (queue.restorer().restore().isEmpty()) {
      Optional<AuditChange> change =
          audit.changes().filter(each -> !KINDS_OF_NODES.contains(each.getKind())).findFirst();
      if (change.isPresent()) {
        throw BackupRestorer.inUse(
            "an operator's change of the "
                + (change.get().getKind() + " " + change.get().getName()).strip());
      }
    }
  }

  private static BackupRecord record(ByteString bytes) {
    try {
      return BackupRecord.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("not a record of a backup", e);
    }
  }

  @Override
  public void restoreRecords(
      RestoreRecordsRequest request, StreamObserver<RestoreRecordsResponse> observer) {
    respond(
        observer,
        () -> {
          List<BackupRecord> records = new ArrayList<>(request.getRecordsCount());
          RestoreKeys keys = new RestoreKeys(key, request.getKeysList());
          boolean withSecrets =
              queue
                  .restorer()
                  .restore()
                  .filter(restore -> !restore.getWithoutSecrets())
                  .isPresent();
          for (ByteString bytes : request.getRecordsList()) {
            records.add(keys.convert(record(bytes), withSecrets));
          }
          boolean complete = queue.restorer().apply(request.getBackup(), records);
          if (complete) {
            LOG.info("restore complete backup={}", request.getBackup());
          }
          return RestoreRecordsResponse.newBuilder().setComplete(complete).build();
        });
  }
}
