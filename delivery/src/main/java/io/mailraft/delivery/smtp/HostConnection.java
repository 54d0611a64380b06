package io.mailraft.delivery.smtp;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.status.ClaimProgress;
import io.mailraft.mail.smtp.SmtpReply;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * An open connection as the scheduler sees it. Methods that change it run on its event loop, see
 * {@link #execute}.
 */
public interface HostConnection {

  /** A transaction as the scheduler sees it. {@link SmtpTransaction} describes the methods. */
  interface Transaction<R extends Recipient> {
    void start();

    boolean isFor(String messageId, int seq);

    Optional<ClaimProgress> phase(String messageId, int seq);

    boolean awaitsFirstReplyFor(Predicate<R> condition);

    boolean awaitsDotReply();

    long silentNanos(long nowNanos);

    void endIfSilent(Duration silenceMax);

    void giveWay(SmtpReply reason);

    void stop(SmtpReply reason);
  }

  InetSocketAddress remote();

  /** Returns the local address, or that from which the proxy has connected. */
  String localAddress();

  /** Returns the source and the remote address, and details of the current transaction. */
  AttemptRoute route();

  boolean encrypted();

  /** Returns why the connection uses clear text although the host supports TLS; empty otherwise. */
  Optional<SmtpReply> tlsFailure();

  /** Returns whether the connection is in clear text although a new one may, or must, use TLS. */
  boolean missesTls();

  /** Returns whether the site is known to have another address. */
  boolean hasAlternative();

  /** Returns whether the source can also reach the site over the other address family. */
  boolean hasOtherFamily();

  /** Returns whether the local address has left the machine. */
  boolean hasLostAddress();

  /** Returns whether the connection has begun to close. */
  boolean over();

  /** Returns why the host cannot accept a message for a recipient; empty if it can. */
  Optional<SmtpReply> unfit(Claim claim);

  /** Lets the next connections to a site try its other hosts first. */
  void avoidHost(String site);

  /** Lets the next connections to the host use TLS or fail. */
  void requireTls();

  /** Runs a task on the event loop. If the task throws, the connection and its transaction end. */
  void execute(Runnable task);

  /** Runs a task when the socket is closed. */
  void whenClosed(Runnable task);

  /**
   * Waits for work.
   *
   * @param staysOpen asked after each timeout; otherwise the connection leaves
   */
  void idle(Duration timeout, BooleanSupplier staysOpen);

  /** Closes the connection with QUIT. For the engine the connection is over at once. */
  void leave();

  /** Closes the connection because of an error. */
  void lose(SmtpReply reason, boolean silent);
}
