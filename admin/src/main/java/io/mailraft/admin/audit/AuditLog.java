package io.mailraft.admin.audit;

import com.google.protobuf.Message;
import io.mailraft.admin.call.Caller;
import io.mailraft.queue.replica.CommittedChanges;
import java.util.Optional;

/** Log of all changes that are made with the admin API. */
@FunctionalInterface
public interface AuditLog {

  /**
   * Call of a method that changes something.
   *
   * @param method simple name of the method, like {@code ApplyDocument}
   * @param request request without secrets
   * @param response response without secrets, or the last one of a stream; empty if there was none
   * @param changes what the call has committed
   * @param error why the method failed; empty if it succeeded
   */
  record Entry(
      Caller caller,
      String method,
      Message request,
      Optional<Message> response,
      CommittedChanges changes,
      Optional<String> error) {}

  /**
   * Adds a call. The thread may block. The client gets the end of the response afterwards.
   *
   * <p>A dry run is a call, too: its request has the field {@code dry_run}.
   */
  void add(Entry entry);
}
