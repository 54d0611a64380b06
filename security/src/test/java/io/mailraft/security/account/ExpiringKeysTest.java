package io.mailraft.security.account;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.KeyInfo;
import io.mailraft.api.credentials.StoredUse;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.Problem;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which keys get a warning. */
class ExpiringKeysTest {
  private static long day(int number) {
    return Instant.parse("2030-01-01T00:00:00Z").plus(Duration.ofDays(number)).toEpochMilli();
  }

  @ParameterizedTest
  @CsvSource({
    "90, 70, 70, ''",
    "90, 80, 80, The API key k of account shop expires",
    "90, 60, 80, ''",
    "90, 89, 92, The API key k of account shop expired",
    "90, 89, 99, ''",
    "2, 1, 3, ''"
  })
  void only_a_key_in_use_matters(int end, int lastUse, int today, String text) {
    KeyInfo key =
        KeyInfo.newBuilder().setId("k").setCreatedMillis(day(0)).setUntilMillis(day(end)).build();
    Findings findings = new Findings(Instant.ofEpochMilli(day(today)));
    ExpiringKeys.check(
        "shop",
        AccountInfo.newBuilder().setCreatedMillis(day(0)).addKeys(key).build(),
        StoredUse.newBuilder().setLastMillis(day(today)).putKeys("k", day(lastUse)).build(),
        findings);
    assertThat(findings.problems())
        .extracting(Problem::text)
        .isEqualTo(
            text.isEmpty() ? List.of() : List.of(text + " at " + Instant.ofEpochMilli(day(end))));
  }
}
