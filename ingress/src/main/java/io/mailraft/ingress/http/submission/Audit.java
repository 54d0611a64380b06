package io.mailraft.ingress.http.submission;

import io.mailraft.queue.replica.CommittedChanges;
import java.util.Optional;

/** Receiver of entries for the audit log, for calls outside of the admin API. */
@FunctionalInterface
public interface Audit {
  /**
   * Call of a client.
   *
   * @param account who has made it
   * @param address address of the client
   * @param action one of a fixed set of texts, like {@code add own key}
   * @param changes what the call has committed
   * @param error why the call has failed; empty if it has succeeded
   */
  record Call(
      String account,
      String address,
      String action,
      String target,
      Purpose purpose,
      CommittedChanges changes,
      Optional<String> error) {}

  /** What the entry of a call says if the call has changed no settings. */
  enum Purpose {
    /** The call does something else, like reading a message. */
    ACTION,
    /** The entry says that nothing has changed. */
    CHANGE,
    /** The call gets no entry. */
    OTHER
  }

  /** Adds a call. The thread may block. */
  void add(Call call);

  /** Adds an action that changes no settings. */
  default void add(String account, String address, String action, String target) {
    add(
        new Call(
            account,
            address,
            action,
            target,
            Purpose.ACTION,
            new CommittedChanges(),
            Optional.empty()));
  }
}
