package io.mailraft.security.acme;

import com.google.common.base.CharMatcher;
import com.google.common.collect.Comparators;
import io.mailraft.api.secrets.StoredAcmeRefusal;
import io.mailraft.api.secrets.StoredAcmeState;
import io.mailraft.queue.shard.row.StoredTexts;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adds failures to the state, each with the time of its next attempt. */
record AcmeFailures(CertificateNeeds needs) {
  private static final Logger LOG = LoggerFactory.getLogger(AcmeFailures.class);
  private static final Duration RETRY_AFTER_MAX = Duration.ofDays(2);

  /** Names that fail for long are tried at multiples of this time, so that they share an order. */
  private static final Duration RETRY_GRID = Duration.ofMinutes(30);

  private static final int ERROR_CHARS_MAX = 1000;
  private static final int NAME_ERROR_BYTES_MAX = 600;

  /** Removes the order, and the failure of the whole attempt. */
  static StoredAcmeState.Builder withoutFailure(StoredAcmeState.Builder state) {
    return state
        .clearOrder()
        .clearFailures()
        .clearError()
        .clearFailedMillis()
        .clearFailedNames()
        .clearNextAttemptMillis();
  }

  /** Adds a failure of the whole attempt to a state, and logs it. */
  StoredAcmeState.Builder failed(
      StoredAcmeState.Builder state, String error, Optional<Instant> retryAfter) {
    int failures = state.getFailures() + 1;
    Instant next = notBefore(needs.now().plus(retryDelay(failures)), retryAfter);
    String text = shortened(error, ERROR_CHARS_MAX);
    LOG.warn("ACME attempt failed count={} next={} error=\"{}\"", failures, next, text);
    return state
        .setFailures(failures)
        .setError(text)
        .setFailedMillis(needs.now().toEpochMilli())
        .clearFailedNames()
        .addAllFailedNames(needs.settings().names())
        .setNextAttemptMillis(next.toEpochMilli());
  }

  /** Adds the refusal of a name to a state, and logs it. */
  void addRefusal(StoredAcmeState.Builder state, String name, RefusedOrderException cause) {
    int failures = needs.refusal(name).getFailures() + 1;
    addRefusal(state, name, failures, cause.reason(name), cause.retryAfter());
  }

  /** Lets a name wait that a search has not reached. This does not count as a failure. */
  void addUndecided(StoredAcmeState.Builder state, String name, RefusedOrderException cause) {
    String error = "in an order with other names: " + cause.getMessage();
    addRefusal(state, name, needs.refusal(name).getFailures(), error, Optional.empty());
  }

  private void addRefusal(
      StoredAcmeState.Builder state,
      String name,
      int failures,
      String error,
      Optional<Instant> retryAfter) {
    Duration delay = retryDelay(Math.max(1, failures));
    Instant usual = needs.now().plus(delay);
    if (delay.compareTo(RETRY_GRID.multipliedBy(2)) >= 0) {
      usual =
          usual
              .truncatedTo(ChronoUnit.SECONDS)
              .minusSeconds(usual.getEpochSecond() % RETRY_GRID.toSeconds());
    }
    Instant next = notBefore(usual, retryAfter);
    // A character can take three bytes.
    String text = shortened(error, NAME_ERROR_BYTES_MAX);
    if (text.getBytes(StandardCharsets.UTF_8).length > NAME_ERROR_BYTES_MAX) {
      text = shortened(error, NAME_ERROR_BYTES_MAX / 3);
    }
    LOG.warn("ACME name refused name={} count={} next={} error=\"{}\"", name, failures, next, text);
    state.putRefusals(
        name,
        StoredAcmeRefusal.newBuilder()
            .setFailures(failures)
            .setError(text)
            .setFailedMillis(needs.now().toEpochMilli())
            .setNextAttemptMillis(next.toEpochMilli())
            .build());
  }

  private Duration retryDelay(int failures) {
    return RenewalSchedule.retryDelay(failures, needs.newest());
  }

  private Instant notBefore(Instant usual, Optional<Instant> retryAfter) {
    return Comparators.max(
        usual, Comparators.min(retryAfter.orElse(usual), needs.now().plus(RETRY_AFTER_MAX)));
  }

  private static String shortened(String error, int charsMax) {
    return CharMatcher.javaIsoControl().replaceFrom(StoredTexts.shortened(error, charsMax), ' ');
  }
}
