package io.mailraft.delivery.reach;

import io.mailraft.delivery.route.Source;
import io.mailraft.delivery.smtp.ConnectionAttempt;
import io.mailraft.delivery.smtp.ConnectionContext;
import io.mailraft.delivery.smtp.HostConnection;
import io.mailraft.mail.smtp.SmtpReply;
import io.netty.channel.EventLoop;
import java.net.InetAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Connection without mail that shows whether this node reaches a host. */
public final class TestConnection implements ConnectionAttempt.Listener {

  private final CompletableFuture<ConnectionCheck.Result> result = new CompletableFuture<>();
  private final ConnectionAttempt attempt;

  private TestConnection(
      ConnectionContext context, ConnectionAttempt.Target target, Source source, EventLoop loop) {
    // The lease does not matter, because no mail is sent.
    this.attempt =
        new ConnectionAttempt(
            context.withoutHistory(), target, source, loop, false, () -> true, this);
  }

  /** Starts a test, with a timeout for each address. Its result never completes exceptionally. */
  public static CompletableFuture<ConnectionCheck.Result> start(
      ConnectionContext context,
      ConnectionAttempt.Target target,
      Source source,
      EventLoop loop,
      Duration timeout) {
    TestConnection test = new TestConnection(context, target, source, loop);
    test.attempt.start();
    test.scheduleTimeout(loop, timeout);
    return test.result;
  }

  private void scheduleTimeout(EventLoop loop, Duration timeout) {
    var _ =
        loop.schedule(
            () -> {
              if (!result.isDone()) {
                attempt.timeOut();
                scheduleTimeout(loop, timeout);
              }
            },
            timeout.toSeconds(),
            TimeUnit.SECONDS);
  }

  @Override
  public boolean useHost(String host, InetAddress address) {
    return true;
  }

  @Override
  public void onDelayed() {
    // A test counts under no limit.
  }

  @Override
  public void onConnected(HostConnection connection) {
    connection.leave();
    result.complete(ConnectionCheck.Result.READY);
  }

  @Override
  public void onRefused(SmtpReply reply, String host, boolean hasOtherFamily) {
    // The attempt continues or fails.
  }

  @Override
  public void onFailed(ConnectionAttempt.Failure failure, SmtpReply reply, String host) {
    if (attempt.connectedFrom().isPresent() && failure != ConnectionAttempt.Failure.PROXY) {
      result.complete(ConnectionCheck.Result.CONNECTED);
    } else if (NoAnswer.isReason(reply) && !NoAnswer.isOfDns(reply)) {
      result.complete(ConnectionCheck.Result.FAILED);
    } else {
      result.complete(ConnectionCheck.Result.UNKNOWN);
    }
  }

  @Override
  public void onLeaseLost(SmtpReply reason) {
    result.complete(ConnectionCheck.Result.UNKNOWN);
  }
}
