package io.mailraft.runtime.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.demo.TestAuthority;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Thresholds of warnings, and the runs of checks. */
class HealthChecksTest {
  private static final Instant START = Instant.parse("2030-01-01T00:00:00Z");

  private final AtomicLong nanos = new AtomicLong();
  private final HealthChecks checks = new HealthChecks(InstantSource.fixed(START), nanos::get);

  private static Optional<String> at(Duration lifetime, Duration age) {
    return new Expiry(problem(Severity.CRITICAL, "It"), START, START.plus(lifetime))
        .problem(START.plus(age))
        .map(problem -> problem.severity().label() + ": " + problem.text());
  }

  private static Problem problem(Severity severity, String text) {
    return Problem.ofNode(Kind.FILE, severity, text);
  }

  /** A job like that of certbot runs twice a day, so a renewal can be 12 hours late. */
  @ParameterizedTest
  @CsvSource({"P90D, P17D", "P45D, P8D", "PT160H, PT30H", "P398D, P29D"})
  void a_renewal_after_two_thirds_raises_no_alarm_and_a_missed_one_does(
      Duration lifetime, Duration left) {
    assertThat(at(lifetime, Duration.ZERO)).isEmpty();
    assertThat(at(lifetime, lifetime.multipliedBy(2).dividedBy(3).plusHours(12))).isEmpty();
    assertThat(at(lifetime, lifetime.minus(left)))
        .hasValue("warning: It expires at " + START.plus(lifetime));
    assertThat(at(lifetime, lifetime.plusSeconds(1)))
        .hasValue("critical: It expired at " + START.plus(lifetime));
  }

  @Test
  void a_long_life_gets_a_warning_of_30_days() {
    assertThat(at(Duration.ofDays(3650), Duration.ofDays(3650 - 31))).isEmpty();
  }

  @Test
  void a_start_in_the_future_is_critical_unless_clocks_differ_by_seconds() {
    assertThat(at(Duration.ofDays(90), Duration.ofSeconds(-30))).isEmpty();
    assertThat(at(Duration.ofDays(90), Duration.ofHours(-1)))
        .hasValue("critical: It is not valid before " + START);
  }

  /** Returns certificates with the name {@code CN=server} that end some days after the start. */
  private static List<X509Certificate> ending(int... days) throws IOException {
    TestAuthority authority = TestAuthority.create("root");
    List<X509Certificate> all = new ArrayList<>();
    for (int day : days) {
      all.add(authority.issueUntil(day(day), "example.com").certificate());
    }
    return all;
  }

  private static Instant day(int number) {
    return START.plus(Duration.ofDays(number));
  }

  private static List<String> problems(List<Expiry> expiries) {
    return expiries.stream()
        .flatMap(expiry -> expiry.problem(START).stream())
        .map(problem -> problem.severity().label() + ": " + problem.text())
        .toList();
  }

  @Test
  void an_expired_cross_certificate_is_a_warning_and_hides_no_other_end() throws IOException {
    String cross = "warning: It: its issuer CN=server expired at " + day(-1);
    assertThat(problems(Expiry.ofChain("It", ending(60, 900, -1), "", ""))).containsExactly(cross);
    assertThat(problems(Expiry.ofChain("It", ending(5, 900, -1), "", "")))
        .containsExactly("warning: It expires at " + day(5), cross);
    assertThat(problems(Expiry.ofChain("It", ending(60, -1, 900), "", "")))
        .containsExactly("critical: It expired at " + day(-1));
  }

  @Test
  void an_authority_gets_a_warning_until_its_file_has_a_successor() throws IOException {
    Path file = Path.of("ca.crt");
    assertThat(problems(Expiry.ofAuthorities(file, ending(31)))).isEmpty();
    assertThat(problems(Expiry.ofAuthorities(file, ending(29))))
        .containsExactly("warning: The authority CN=server in ca.crt expires at " + day(29));
    assertThat(problems(Expiry.ofAuthorities(file, ending(-1))))
        .containsExactly("warning: The authority CN=server in ca.crt expired at " + day(-1));
    assertThat(problems(Expiry.ofAuthorities(file, ending(900, -1)))).isEmpty();
  }

  @Test
  void only_the_last_authority_of_a_large_bundle_counts() throws IOException {
    List<X509Certificate> bundle = ending(-1);
    for (int i = 0; i < 9; i++) {
      bundle.add(TestAuthority.create("root " + i).certificate());
    }
    assertThat(problems(Expiry.ofAuthorities(Path.of("ca.crt"), bundle))).hasSize(1);
    bundle.add(TestAuthority.create("eleventh").certificate());
    assertThat(problems(Expiry.ofAuthorities(Path.of("ca.crt"), bundle))).isEmpty();
  }

  @Test
  void many_small_problems_do_not_hide_an_urgent_one() {
    Findings findings = new Findings(START);
    for (int i = 0; i < 2 * Findings.PROBLEMS_MAX; i++) {
      findings.add(problem(Severity.INFO, "small " + i));
    }
    findings.add(problem(Severity.WARNING, "urgent"));
    assertThat(findings.problems())
        .hasSize(Findings.PROBLEMS_MAX)
        .startsWith(problem(Severity.WARNING, "urgent"));
  }

  @Test
  void a_failed_check_keeps_its_findings_and_the_others_run() {
    AtomicInteger runs = new AtomicInteger();
    checks.add(
        "first",
        findings -> {
          if (runs.get() > 0) {
            throw new IllegalStateException("closed");
          }
          findings.add(problem(Severity.WARNING, "old"));
        });
    checks.add(
        "second",
        findings -> findings.add(problem(Severity.INFO, "run " + runs.incrementAndGet())));
    checks.runDue();
    assertThatThrownBy(checks::runDue).hasMessage("closed");
    assertThat(checks.problems()).extracting(Problem::text).containsExactly("old", "run 2");
  }

  @Test
  void a_check_that_keeps_failing_is_a_problem_until_it_works() {
    AtomicInteger failures = new AtomicInteger();
    checks.add(
        "dns-records",
        _ -> {
          if (failures.getAndDecrement() > 0) {
            throw new IllegalStateException("damaged entry");
          }
        });
    checks.runDue();
    failures.set(3);
    for (int seconds : List.of(600, 59, 1)) {
      assertThat(checks.problems()).isEmpty();
      nanos.addAndGet(Duration.ofSeconds(seconds).toNanos());
      assertThatThrownBy(checks::runDue).hasMessage("damaged entry");
    }
    assertThat(checks.problems())
        .singleElement()
        .satisfies(problem -> {
          assertThat(problem.severity()).isEqualTo(Severity.WARNING);
          assertThat(problem.text()).contains("dns-records");
          assertThat(problem.cause()).contains("damaged entry");
        });
    checks.runDue();
    assertThat(checks.problems()).isEmpty();
  }

  @Test
  void a_check_that_has_never_worked_is_a_problem_at_once() {
    checks.add(
        "dns-records",
        _ -> {
          throw new IllegalStateException("damaged entry");
        });
    assertThatThrownBy(checks::runDue).hasMessage("damaged entry");
    assertThat(checks.problems())
        .extracting(Problem::text)
        .containsExactly("The check dns-records fails, so its problems are not known");
  }

  @Test
  void a_slow_check_runs_once_a_minute() {
    AtomicInteger runs = new AtomicInteger();
    checks.add(
        "slow",
        _ -> {
          runs.incrementAndGet();
          nanos.addAndGet(Duration.ofSeconds(3).toNanos());
        });
    for (int seconds : List.of(0, 0, 59)) {
      nanos.addAndGet(Duration.ofSeconds(seconds).toNanos());
      checks.runDue();
    }
    assertThat(runs).as("one slow run causes no pause").hasValue(2);
    nanos.addAndGet(Duration.ofSeconds(1).toNanos());
    checks.runDue();
    assertThat(runs).hasValue(3);
  }
}
