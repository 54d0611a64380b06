package io.mailraft.config.zone;

import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.value.Rate;
import io.mailraft.runtime.text.AsciiCase;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/** Default limits of a zone with a fixed next hop. */
record ProviderProfile(int connections, Optional<Rate> rate, OptionalInt dailyLimit) {
  private static final ProviderProfile UNKNOWN =
      new ProviderProfile(Throttle.RECEIVER_CONNECTIONS, Optional.empty(), OptionalInt.empty());

  /**
   * A mailbox may have 3 connections, and send 30 messages a minute and to 10,000 recipients a day
   * (https://learn.microsoft.com/en-us/exchange/troubleshoot/send-emails/smtp-submission-improvements,
   * 2026-12-31). The rate leaves room for its burst of 2.
   */
  private static final ProviderProfile MICROSOFT_365 =
      new ProviderProfile(3, Optional.of(Rate.parse("28/minute")), OptionalInt.of(10_000));

  private static final Map<String, ProviderProfile> BY_HOST =
      Map.of("smtp.office365.com", MICROSOFT_365);

  /** Returns the profile of the preferred next hop. */
  static ProviderProfile of(List<String> hosts) {
    return hosts.isEmpty()
        ? UNKNOWN
        : BY_HOST.getOrDefault(AsciiCase.lower(hosts.getFirst()), UNKNOWN);
  }
}
