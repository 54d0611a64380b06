package io.mailraft.delivery.smtp;

import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.delivery.route.Route;
import io.mailraft.delivery.route.Source;
import io.mailraft.mail.smtp.SmtpReply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** Everything for which the scheduler needs the network. A simulation replaces it. */
public interface Connector {

  /** An attempt to open a connection. All methods return at once. */
  interface Attempt {
    /** Returns the progress of the attempt. */
    ConnectionAttempt.Progress progress();

    /**
     * Returns the local address of the last connection; empty if no host was connected. Called on
     * the event loop.
     */
    Optional<String> connectedFrom();

    /** Ends the attempt without a result about the site. */
    void giveWay();

    /** Does the same if the address of the attempt has left the machine. */
    void endIfAddressHasLeft();

    /** Tries the next address after {@link ConnectionAttempt#HANDSHAKE_PATIENCE} of silence. */
    void endIfSilent();
  }

  /** Finds the route of a domain, as {@link io.mailraft.delivery.route.MxResolver#find} does. */
  CompletableFuture<Route> route(ZoneConfig zone, String domain, boolean policies);

  /** Returns why the proxy of a source has failed; empty if it works, or if there is none. */
  Optional<SmtpReply> proxyFailure(PoolSource source);

  /** Creates a transaction. The parameters are those of {@link SmtpTransaction}. */
  <R extends Recipient> HostConnection.Transaction<R> transaction(
      HostConnection connection,
      String site,
      SmtpTransaction.Listener<R> listener,
      SmtpTransaction.Context context,
      List<R> recipients,
      boolean reused);

  /** Starts an attempt. The parameters are those of {@link ConnectionAttempt}. */
  Attempt connect(
      ConnectionAttempt.Target target,
      Source source,
      boolean remember,
      BooleanSupplier allowed,
      ConnectionAttempt.Listener listener);
}
