package io.mailraft.admin.diagnose;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.mailraft.admin.call.ErrorStatus;
import io.mailraft.admin.call.TlsText;
import io.mailraft.api.admin.ProbeRequest;
import io.mailraft.api.admin.ProbeResponse;
import java.time.Duration;
import java.util.Locale;

/** RPC that probes a recipient. */
public final class ProbeRpc {
  private static final int TIMEOUT_MILLIS_MIN = 1_000;
  private static final int TIMEOUT_MILLIS_MAX = 600_000;

  private final RecipientProbe probe;

  public ProbeRpc(RecipientProbe probe) {
    this.probe = probe;
  }

  /**
   * Runs a probe.
   *
   * @throws IllegalArgumentException if the request is invalid
   * @throws StatusRuntimeException if the node cannot run a probe now
   */
  public ProbeResponse handle(ProbeRequest request) throws InterruptedException {
    long timeout = Math.clamp(request.getTimeoutMillis(), TIMEOUT_MILLIS_MIN, TIMEOUT_MILLIS_MAX);
    RecipientProbe.Result result;
    try {
      result =
          probe.run(
              request.getRecipient(),
              request.getSender(),
              request.getZone(),
              Duration.ofMillis(timeout));
    } catch (IllegalStateException e) {
      throw ErrorStatus.error(Status.FAILED_PRECONDITION, String.valueOf(e.getMessage()));
    }
    ProbeResponse.Builder response =
        ProbeResponse.newBuilder()
            .setResult(result.decision().name().toLowerCase(Locale.ROOT).replace('_', ' '))
            .setZone(result.zone())
            .addAllMx(result.mx())
            .setReply(result.reply())
            .setSource(result.source())
            .setHost(result.host());
    result
        .details()
        .ifPresent(details ->
            response.setTls(
                TlsText.of(
                    details.tlsVersion(),
                    details.tlsCipher(),
                    details.tlsName(),
                    details.tlsPolicy())));
    return response.build();
  }
}
