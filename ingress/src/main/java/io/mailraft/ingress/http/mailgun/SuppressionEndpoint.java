package io.mailraft.ingress.http.mailgun;

import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.api.admin.Suppression;
import io.mailraft.ingress.http.server.ApiException;
import io.mailraft.ingress.http.server.BlockingCalls;
import io.mailraft.ingress.http.server.HttpCall;
import io.mailraft.ingress.http.submission.SuppressionAccess;
import io.mailraft.ingress.http.v1.QueryParameters;
import io.mailraft.mail.InputException;
import io.mailraft.policy.suppression.SuppressionEntry;
import io.mailraft.policy.suppression.SuppressionList;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.json.Json;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * DELETE /v3/{domain}/{table}/{address}: removes the client's entries for an address that have one
 * reason.
 *
 * @param trusted whether the listener trusts all of its clients
 */
record SuppressionEndpoint(SuppressionAccess access, boolean trusted, String reason)
    implements BlockingCalls.Call {
  /** Reasons of the entries, by the name of Mailgun's table. */
  static final Map<String, String> TABLES =
      Map.of(
          "bounces", SuppressionEntry.BOUNCE,
          "complaints", SuppressionEntry.COMPLAINT,
          "unsubscribes", SuppressionEntry.UNSUBSCRIBED);

  @Override
  public void serve(HttpCall exchange) throws IOException, QueueException {
    var _ = QueryParameters.of(exchange);
    String address = exchange.path("address");
    String account = access.writable(exchange, Optional.empty());
    String source = SuppressionAccess.source(exchange, trusted);
    // An entry for the whole domain stays, because it also concerns other recipients.
    List<Suppression> entries =
        access.list().covering(address, account).orElse(List.of()).stream()
            .filter(entry -> entry.address().contains("@"))
            .filter(entry -> entry.hasReason(reason))
            .map(entry -> entry.toProto().toBuilder().setSource(source).build())
            .toList();
    SuppressionList.Changed changed = access.removeWithReason(exchange, entries);
    SuppressionAccess.refuseProtected(changed, address);
    if (changed.count() == 0) {
      throw new ApiException(
          HttpStatus.NOT_FOUND,
          "NotFound",
          "%s is not on the suppression list with the reason %s"
              .formatted(InputException.quoted(address), reason));
    }
    exchange.json(
        HttpStatus.OK, Json.of(Map.of("message", "Address has been removed", "address", address)));
  }
}
