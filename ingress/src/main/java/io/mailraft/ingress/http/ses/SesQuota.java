package io.mailraft.ingress.http.ses;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Maps;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.api.admin.GetStatisticsRequest;
import io.mailraft.config.quota.Quota;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.LongReads;
import io.mailraft.ingress.http.submission.SubmissionEndpoints;
import io.mailraft.queue.ClusterControl;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.grants.QuotaCounter;
import io.mailraft.queue.grants.QuotaUsage;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.json.Json;
import io.mailraft.security.account.Account;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The quotas of an account in the form of SES: {@code GetSendQuota} and {@code GetAccount}. */
record SesQuota(SubmissionEndpoints shared, ClusterControl queue) {
  private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();

  /** Value of SES for an unlimited number of messages in a day. */
  private static final long UNLIMITED = -1;

  /** Rate of an account without a limit for minutes or hours. SES has no unlimited rate. */
  private static final long RATE_DEFAULT = 100;

  /** Registers the call of version 2 with a server. */
  void register(ServerBuilder server) {
    server
        .route()
        .get("/v2/email/account")
        .build(shared.statusService(this::getAccount, SesErrors.V2));
  }

  /** Returns the result of {@code GetSendQuota} of version 1. */
  Map<String, String> sendQuota(HttpCall exchange) throws ApiException {
    return Maps.transformValues(quota(exchange), String::valueOf);
  }

  private void getAccount(HttpCall exchange) throws IOException {
    boolean suspended =
        Account.of(exchange.context())
            .flatMap(
                own -> queue.cluster().targets().find(SuspensionTarget.Kind.ACCOUNT, own.name()))
            .isPresent();
    ObjectNode json =
        Json.object()
            .put("ProductionAccessEnabled", true)
            .put("SendingEnabled", !suspended)
            .put("EnforcementStatus", suspended ? "SHUTDOWN" : "HEALTHY");
    quota(exchange).forEach(json.putObject("SendQuota")::put);
    exchange.json(HttpStatus.OK, Json.of(json));
  }

  private Map<String, Long> quota(HttpCall exchange) throws ApiException {
    if (Account.of(exchange.context()).isEmpty()) {
      return quota(UNLIMITED, RATE_DEFAULT, 0);
    }
    Account account = Account.of(exchange.context()).orElseThrow();
    long nowMillis = shared.context().clock().millis();
    List<QuotaUsage> quotas =
        QuotaUsage.ofAccount(queue.control().quotas(), queue.quotas(), account.id(), nowMillis)
            .stream()
            .filter(usage -> usage.counter().scope() == QuotaCounter.Scope.ACCOUNT)
            .filter(usage ->
                usage.counter().unit() == Quota.Unit.MESSAGES
                    || usage.counter().unit() == Quota.Unit.RECIPIENTS)
            .sorted(Comparator.comparingLong(SesQuota::perDay))
            .toList();
    Optional<QuotaUsage> lowest = quotas.stream().findFirst();
    // Clients subtract the sent mail from the limit, so both must have the same window.
    Optional<QuotaUsage> daily = lowest.filter(SesQuota::isDaily);
    return quota(
        lowest.map(SesQuota::perDay).orElse(UNLIMITED),
        quotas.stream()
            .filter(usage -> !isDaily(usage))
            .findFirst()
            // Clients round the rate down, and would send nothing with 0.
            .map(usage -> Math.max(1, perDay(usage) / Duration.ofDays(1).toSeconds()))
            .orElse(RATE_DEFAULT),
        daily.isPresent() ? daily.get().used() : accepted(exchange, account, nowMillis));
  }

  private static Map<String, Long> quota(long perDay, long perSecond, long sent) {
    return Map.of("Max24HourSend", perDay, "MaxSendRate", perSecond, "SentLast24Hours", sent);
  }

  private static boolean isDaily(QuotaUsage usage) {
    return usage.counter().period() == QuotaCounter.Period.DAY;
  }

  private static long perDay(QuotaUsage usage) {
    return usage.limit() * (DAY_MILLIS / usage.counter().lengthMillis());
  }

  /** Returns the number of recipients that the statistics have for the last 24 hours. */
  private long accepted(HttpCall exchange, Account account, long nowMillis) throws ApiException {
    GetStatisticsRequest request =
        GetStatisticsRequest.newBuilder()
            .setAccount(AccountIds.exact(account.id()))
            .setFromMillis(nowMillis - DAY_MILLIS)
            .build();
    try (LongReads.Read read = shared.access().beginRead(exchange)) {
      return shared.access().statistics(exchange, request, read).getTotal().getSum().getAccepted();
    }
  }
}
