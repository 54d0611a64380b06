package io.mailraft.delivery.engine;

import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.delivery.proxy.ProxyException;
import io.mailraft.delivery.reach.ConnectionCheck;
import io.mailraft.delivery.reach.TestConnection;
import io.mailraft.delivery.route.MxResolver;
import io.mailraft.delivery.route.Route;
import io.mailraft.delivery.route.Source;
import io.mailraft.delivery.schedule.Zone;
import io.mailraft.delivery.smtp.ConnectionAttempt;
import io.mailraft.delivery.smtp.ConnectionContext;
import io.mailraft.delivery.smtp.Connector;
import io.mailraft.delivery.smtp.HostConnection;
import io.mailraft.delivery.smtp.Recipient;
import io.mailraft.delivery.smtp.SmtpConnection;
import io.mailraft.delivery.smtp.SmtpTransaction;
import io.mailraft.mail.smtp.SmtpReply;
import io.netty.channel.EventLoopGroup;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** Connector with real sockets and name servers. */
record SocketConnector(MxResolver routes, ConnectionContext context, EventLoopGroup loops)
    implements Connector {

  @Override
  public CompletableFuture<Route> route(ZoneConfig zone, String domain, boolean policies) {
    return routes.find(zone, domain, policies);
  }

  @Override
  public Optional<SmtpReply> proxyFailure(PoolSource source) {
    return context.proxies().failure(source).map(ProxyException::reply);
  }

  @Override
  public Attempt connect(
      ConnectionAttempt.Target target,
      Source source,
      boolean remember,
      BooleanSupplier allowed,
      ConnectionAttempt.Listener listener) {
    var attempt =
        new ConnectionAttempt(context, target, source, loops.next(), remember, allowed, listener);
    attempt.start();
    return attempt;
  }

  @Override
  public <R extends Recipient> HostConnection.Transaction<R> transaction(
      HostConnection connection,
      String site,
      SmtpTransaction.Listener<R> listener,
      SmtpTransaction.Context shared,
      List<R> recipients,
      boolean reused) {
    return new SmtpTransaction<>(
        (SmtpConnection) connection, site, listener, shared, recipients, reused);
  }

  /** Starts a connection without mail, with a timeout for each address. */
  CompletableFuture<ConnectionCheck.Result> test(Zone.Test test, Duration timeout) {
    return TestConnection.start(context, test.target(), test.source(), loops.next(), timeout);
  }
}
