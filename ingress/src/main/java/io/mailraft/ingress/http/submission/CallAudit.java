package io.mailraft.ingress.http.submission;

import com.google.common.base.Throwables;
import io.mailraft.http.server.BlockingCalls;
import io.mailraft.http.server.HttpCall;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.CommittedChanges;
import io.mailraft.security.account.Account;
import java.io.IOException;
import java.util.Optional;

/**
 * Audit entry of one HTTP call that can change settings. The entry has all that the call commits,
 * also if the call fails afterwards. Used only by the thread of the call.
 */
public final class CallAudit {
  private static final ScopedValue<CallAudit> CURRENT = ScopedValue.newInstance();

  /** No account can have this name. */
  private static final String NO_ACCOUNT = "anonymous: no account";

  private final Audit log;
  private final HttpCall exchange;
  private final CommittedChanges changes = new CommittedChanges();
  private Optional<String> action = Optional.empty();
  private String firstTarget = "";
  private long targets;
  private boolean isWritten;

  CallAudit(Audit log, HttpCall exchange) {
    this.log = log;
    this.exchange = exchange;
  }

  /**
   * Names the change that the current call makes. Without a name, an entry has the method and path
   * of its call.
   */
  public static void name(String action, String target) {
    name(action, target, 1);
  }

  /**
   * Names a change of several targets. A call that works in parts calls this method for each part.
   *
   * @param count number of targets, including the first one
   */
  static void name(String action, String firstTarget, int count) {
    CallAudit call = CURRENT.get();
    if (call.action.isEmpty()) {
      call.action = Optional.of(action);
      call.firstTarget = firstTarget;
    }
    call.targets += count;
  }

  /** Serves the call, and writes the entry if it fails. */
  void serve(BlockingCalls.Call call) throws IOException, QueueException {
    try {
      ScopedValue.where(CURRENT, this)
          .<Boolean, Exception>call(() -> {
            changes.<Exception>record(() -> call.serve(exchange));
            return true;
          });
    } catch (Exception e) {
      write(Optional.of(String.valueOf(e.getMessage())));
      Throwables.throwIfInstanceOf(e, IOException.class);
      Throwables.throwIfInstanceOf(e, QueueException.class);
      Throwables.throwIfUnchecked(e);
      throw new IllegalStateException("a call has thrown an undeclared exception", e);
    }
  }

  /** Writes the entry of a call that has succeeded. */
  void onSuccess() {
    write(Optional.empty());
  }

  private void write(Optional<String> error) {
    if (isWritten) {
      return;
    }
    isWritten = true;
    Optional<Account> account = Account.of(exchange.context());
    log.add(
        new Audit.Call(
            account.map(Account::name).orElse(NO_ACCOUNT),
            exchange.client().getHostAddress(),
            action.orElseGet(exchange::route),
            (action.isPresent() ? firstTarget : exchange.path())
                + (targets > 1 ? " and " + (targets - 1) + " more" : "")
                + account.flatMap(Account::keyId).map(id -> ", by key " + id).orElse(""),
            action.isPresent() ? Audit.Purpose.CHANGE : Audit.Purpose.OTHER,
            changes,
            error));
  }
}
