package io.mailraft.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.linecorp.armeria.client.grpc.GrpcClients;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.grpc.GrpcService;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.mailraft.admin.audit.AuditLog;
import io.mailraft.admin.call.Caller;
import io.mailraft.admin.call.ErrorStatus;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.DocumentHistoryRequest;
import io.mailraft.api.admin.DocumentHistoryResponse;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.SecretsGrpc;
import io.mailraft.api.admin.SetSecretRequest;
import io.mailraft.api.admin.SetSecretResponse;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.admin.SuspendRequest;
import io.mailraft.api.admin.SuspendResponse;
import io.mailraft.api.admin.Suspension;
import io.mailraft.api.admin.Target;
import io.mailraft.config.node.AccessRight;
import io.mailraft.queue.model.QueueException;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.AccountLimits;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Roles, authors, audit log and errors of all services. */
class AdminServicesTest {
  private static final BlockingQueue<AuditLog.Entry> AUDIT = new LinkedBlockingQueue<>();
  private static Server server;

  /** Service whose responses show the caller. */
  private static final class Calls extends ClusterGrpc.ClusterImplBase {
    @Override
    public void status(StatusRequest request, StreamObserver<StatusResponse> observer) {
      Caller caller = Caller.current();
      observer.onNext(
          StatusResponse.newBuilder()
              .setNode(caller.name())
              .setReady(caller.adminPort())
              .setReason(caller.address().getHostAddress())
              .build());
      observer.onCompleted();
    }

    @Override
    public void suspend(SuspendRequest request, StreamObserver<SuspendResponse> observer) {
      ErrorStatus.respond(
          observer,
          () -> {
            if (request.getTarget().getZone().isEmpty()) {
              throw new NoSuchElementException("no such zone");
            }
            return SuspendResponse.newBuilder()
                .setSuspension(Suspension.newBuilder().setAuthor(request.getAuthor()))
                .build();
          });
    }
  }

  private static final class Documents extends DocumentsGrpc.DocumentsImplBase {
    @Override
    public void documentHistory(
        DocumentHistoryRequest request, StreamObserver<DocumentHistoryResponse> observer) {
      throw new IllegalStateException("secret detail");
    }
  }

  private static final class Secrets extends SecretsGrpc.SecretsImplBase {
    @Override
    public void setSecret(SetSecretRequest request, StreamObserver<SetSecretResponse> observer) {
      observer.onNext(SetSecretResponse.getDefaultInstance());
      observer.onCompleted();
    }
  }

  /** Data of a node that can lose its majority. */
  private static final class Data implements NodeData {
    volatile boolean isCutOff;

    @Override
    public void catchUp() throws QueueException {
      if (isCutOff) {
        throw new QueueException(QueueException.Reason.NO_MAJORITY, "timeout");
      }
    }

    @Override
    public void awaitAllNodes() {}

    @Override
    public boolean isRestoring() {
      return false;
    }

    @Override
    public Optional<String> outdatedReason() {
      return isCutOff ? Optional.of("control has no leader") : Optional.empty();
    }
  }

  private static final Data DATA = new Data();

  @BeforeAll
  static void start() {
    AdminServices services =
        new AdminServices(
            List.of(new Calls(), new Documents(), new Secrets()),
            entry -> {
              if (!(entry.request() instanceof Empty)) {
                AUDIT.add(entry);
              }
            },
            DATA);
    server =
        Server.builder()
            .http(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .serviceUnder("/port", service(services.onAdminPort()))
            .serviceUnder("/accounts", service(services.forAccounts()))
            .decorator((delegate, context, request) -> {
              account(request.headers().get(HttpHeaderNames.AUTHORIZATION))
                  .ifPresent(account -> account.attachTo(context, () -> true));
              return delegate.serve(context, request);
            })
            .build();
    server.start().join();
  }

  private static GrpcService service(List<io.grpc.ServerServiceDefinition> services) {
    return GrpcService.builder()
        .addServiceDefinitions(services)
        .useBlockingTaskExecutor(true)
        .build();
  }

  private static Optional<Account> account(String right) {
    return Optional.ofNullable(right)
        .map(name ->
            new Account(
                name + "-account",
                false,
                name.equals("none") ? Set.of() : Set.of(AccessRight.valueOf(name)),
                AccountLimits.NONE,
                ""));
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static <T> T stub(Class<T> type, String path, String right) {
    var builder =
        GrpcClients.builder("http://127.0.0.1:" + server.activeLocalPort() + "/" + path + "/");
    if (!right.isEmpty()) {
      builder.setHeader(HttpHeaderNames.AUTHORIZATION, right);
    }
    return builder.build(type);
  }

  private static ClusterGrpc.ClusterBlockingStub admin(String path, String right) {
    return stub(ClusterGrpc.ClusterBlockingStub.class, path, right);
  }

  @Test
  void a_service_without_the_option_is_not_accepted() {
    assertThatThrownBy(
            () -> AccessInterceptor.access(io.grpc.health.v1.HealthGrpc.getServiceDescriptor()))
        .hasMessageContaining("grpc.health.v1.Health/")
        .hasMessageContaining("has no option \"access\"");
  }

  @Test
  void i14_without_a_majority_a_change_does_not_reach_its_service() {
    DATA.isCutOff = true;
    try {
      // The service would answer NOT_FOUND.
      assertThatThrownBy(() -> admin("port", "").suspend(SuspendRequest.getDefaultInstance()))
          .hasMessageContaining("UNAVAILABLE: nothing was changed");
      assertThat(admin("port", "").status(StatusRequest.getDefaultInstance()).getReady()).isTrue();
    } finally {
      DATA.isCutOff = false;
    }
  }

  @Test
  void roles_include_others() {
    Account operator = new Account("a", false, Set.of(AccessRight.OPERATE), AccountLimits.NONE, "");
    Caller caller = Caller.of(operator, InetAddress.getLoopbackAddress());
    assertThat(caller.roles()).containsExactlyInAnyOrder(Role.OPERATE, Role.READ);
    assertThat(caller.mayCall(Role.SEND)).isTrue();
    assertThat(caller.mayCall(Role.ADMIN)).isFalse();
  }

  @Test
  void the_service_knows_its_caller() {
    StatusResponse onPort = admin("port", "").status(StatusRequest.getDefaultInstance());
    assertThat(onPort.getReady()).isTrue();
    assertThat(onPort.getNode()).isEqualTo("operator");
    assertThat(onPort.getReason()).isEqualTo("127.0.0.1");
    StatusResponse account = admin("accounts", "READ").status(StatusRequest.getDefaultInstance());
    assertThat(account.getReady()).isFalse();
    assertThat(account.getNode()).isEqualTo("READ-account");
  }

  @Test
  void callers_without_an_account_or_its_role_are_rejected() {
    assertThat(status(() -> admin("accounts", "").status(StatusRequest.getDefaultInstance())))
        .isEqualTo(Status.Code.UNAUTHENTICATED);
    assertThat(status(() -> admin("accounts", "none").status(StatusRequest.getDefaultInstance())))
        .isEqualTo(Status.Code.PERMISSION_DENIED);
    assertThatThrownBy(() -> admin("accounts", "READ").suspend(SuspendRequest.getDefaultInstance()))
        .hasMessageContaining(
            "account READ-account does not have the role operate, which Suspend requires");
  }

  private static Status.Code status(Runnable call) {
    try {
      call.run();
      return Status.Code.OK;
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode();
    }
  }

  @Test
  void the_author_of_a_change_is_the_account_and_the_change_is_logged() throws Exception {
    SuspendRequest request =
        SuspendRequest.newBuilder()
            .setTarget(Target.newBuilder().setZone("bulk"))
            .setAuthor("somebody else")
            .build();
    SuspendResponse byAccount = admin("accounts", "OPERATE").suspend(request);
    assertThat(byAccount.getSuspension().getAuthor()).isEqualTo("OPERATE-account");
    AuditLog.Entry entry = AUDIT.take();
    assertThat(entry.caller().name()).isEqualTo("OPERATE-account");
    assertThat(entry.method()).isEqualTo("Suspend");
    assertThat(entry.request()).isEqualTo(request.toBuilder().setAuthor("OPERATE-account").build());
    assertThat(entry.error()).isEmpty();

    SuspendResponse byOperator = admin("port", "").suspend(request);
    assertThat(byOperator.getSuspension().getAuthor()).isEqualTo("somebody else");
    assertThat(AUDIT.take().caller().adminPort()).isTrue();

    assertThat(status(() -> admin("port", "").suspend(SuspendRequest.getDefaultInstance())))
        .isEqualTo(Status.Code.NOT_FOUND);
    assertThat(AUDIT.take().error()).hasValue("no such zone");
  }

  @Test
  void secrets_do_not_reach_the_audit_log() throws Exception {
    SecretsGrpc.SecretsBlockingStub keys = stub(SecretsGrpc.SecretsBlockingStub.class, "port", "");
    var _ =
        keys.setSecret(
            SetSecretRequest.newBuilder()
                .setName("relay")
                .setValue(ByteString.copyFromUtf8("hunter2"))
                .build());
    assertThat(AUDIT.take().request())
        .isEqualTo(SetSecretRequest.newBuilder().setName("relay").build());
  }

  @Test
  void internal_errors_reveal_nothing() {
    assertThatThrownBy(() ->
            stub(DocumentsGrpc.DocumentsBlockingStub.class, "port", "")
                .documentHistory(DocumentHistoryRequest.getDefaultInstance()))
        .hasMessage("INTERNAL: internal error; the log of the node has details");
  }
}
