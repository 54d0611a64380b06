package io.mailraft.admin;

import static io.mailraft.admin.call.ErrorStatus.respond;

import io.grpc.stub.StreamObserver;
import io.mailraft.admin.diagnose.ProbeRpc;
import io.mailraft.admin.diagnose.RecipientProbe;
import io.mailraft.admin.diagnose.RouteRpc;
import io.mailraft.admin.document.ReplyRpc;
import io.mailraft.admin.document.RewritingRpc;
import io.mailraft.admin.document.ScriptRpc;
import io.mailraft.api.admin.DiagnosticsGrpc;
import io.mailraft.api.admin.ProbeRequest;
import io.mailraft.api.admin.ProbeResponse;
import io.mailraft.api.admin.RouteRequest;
import io.mailraft.api.admin.RouteResponse;
import io.mailraft.api.admin.TestReplyRequest;
import io.mailraft.api.admin.TestReplyResponse;
import io.mailraft.api.admin.TestRewritingRequest;
import io.mailraft.api.admin.TestRewritingResponse;
import io.mailraft.api.admin.TestScriptRequest;
import io.mailraft.api.admin.TestScriptResponse;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.problem.UnknownName;
import io.mailraft.delivery.reply.RuleClassifier;
import io.mailraft.queue.automation.SenderActions;
import io.mailraft.router.Router;
import io.mailraft.runtime.task.ComputePool;
import io.mailraft.security.account.Account;
import io.mailraft.security.auth.Authenticator;
import java.util.NoSuchElementException;
import java.util.function.Supplier;

/** gRPC service for checks and trials, which send no mail and change nothing. */
final class DiagnosticsService extends DiagnosticsGrpc.DiagnosticsImplBase {
  private final MailraftConfig config;
  private final Supplier<Router> router;
  private final Authenticator accounts;
  private final SenderActions senderActions;
  private final ProbeRpc probe;
  private final ReplyRpc replies;
  private final RewritingRpc rewriting;

  /**
   * Creates the service of a node.
   *
   * @param router router that the listeners use at present
   * @param replies classifier of refusals
   * @param rewriting trial of the rules that rewrite mail
   */
  DiagnosticsService(
      MailraftConfig config,
      Supplier<Router> router,
      Authenticator accounts,
      SenderActions senderActions,
      RecipientProbe probe,
      RuleClassifier replies,
      RewritingRpc rewriting) {
    this.config = config;
    this.router = router;
    this.accounts = accounts;
    this.senderActions = senderActions;
    this.probe = new ProbeRpc(probe);
    this.replies = new ReplyRpc(replies);
    this.rewriting = rewriting;
  }

  @Override
  public void route(RouteRequest request, StreamObserver<RouteResponse> observer) {
    respond(
        observer,
        () ->
            new RouteRpc(
                    config.smtp(),
                    router.get(),
                    this::account,
                    accounts::reservations,
                    senderActions::probation)
                .handle(request));
  }

  private Account account(String name) {
    if (!name.isEmpty() && !accounts.mayExist(name)) {
      throw new NoSuchElementException(UnknownName.ACCOUNT.text(name, accounts.names()));
    }
    return accounts.account(name);
  }

  @Override
  public void probe(ProbeRequest request, StreamObserver<ProbeResponse> observer) {
    respond(observer, () -> probe.handle(request));
  }

  @Override
  public void testReply(TestReplyRequest request, StreamObserver<TestReplyResponse> observer) {
    respond(observer, () -> ComputePool.SHARED.run("reply rules", () -> replies.handle(request)));
  }

  @Override
  public void testRewriting(
      TestRewritingRequest request, StreamObserver<TestRewritingResponse> observer) {
    respond(observer, () -> ComputePool.SHARED.run("rewriting", () -> rewriting.handle(request)));
  }

  @Override
  public void testScript(TestScriptRequest request, StreamObserver<TestScriptResponse> observer) {
    respond(observer, () -> ComputePool.SHARED.run("script", () -> ScriptRpc.handle(request)));
  }
}
