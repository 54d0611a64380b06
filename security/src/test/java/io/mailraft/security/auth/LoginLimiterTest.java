package io.mailraft.security.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.security.account.AccessFixtures;
import io.mailraft.security.account.Account;
import io.mailraft.security.auth.LoginLimiter.Login;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Password guessing from many addresses, in simulated time. */
class LoginLimiterTest {
  private static final Duration STEP = Duration.ofMillis(100);
  private static final long ALICE = 1;

  private final AtomicLong nanoTime = new AtomicLong();
  private final LoginLimiter limiter =
      new LoginLimiter(AccessFixtures.access(Optional.empty()), nanoTime::get);

  /** Tries to log in. Returns whether the password was checked. */
  private boolean login(String client, long account, boolean right) {
    Login login = limiter.begin(client, account);
    if (login.isLimited()) {
      return false;
    }
    assertThat(login.startCheck()).isEmpty();
    login.endCheck(!right);
    login.answer(
        right ? new AuthResult.Accepted(new Account("alice", false)) : new AuthResult.Denied());
    return true;
  }

  private void pass(Duration time) {
    nanoTime.addAndGet(time.toNanos());
  }

  /** Simulates clients that guess ten times a second each. Returns the number of checks. */
  private int attack(int clients, Duration time, Runnable each) {
    int checks = 0;
    for (long step = 0; step < time.dividedBy(STEP); step++) {
      for (int client = 0; client < clients; client++) {
        checks += login("bot" + client, ALICE, false) ? 1 : 0;
      }
      each.run();
      pass(STEP);
    }
    return checks;
  }

  @Test
  void a_botnet_gets_few_guesses_at_an_account_and_does_not_lock_it_out() {
    assertThat(login("office", ALICE, true)).isTrue();
    int checks =
        attack(
            300,
            Duration.ofMinutes(10),
            () -> assertThat(login("office", ALICE, true)).as("known client").isTrue());
    // 300 first attempts, 100 further ones up to the limit, and then one per 5 s.
    assertThat(checks).isBetween(400, 530);
    assertThat(login("new container", ALICE, true)).as("new client").isTrue();
  }

  @Test
  void a_new_client_gets_in_within_a_second_while_a_botnet_guesses() {
    attack(90, Duration.ofMinutes(1), () -> {});
    int[] steps = {0};
    attack(
        90,
        Duration.ofMinutes(1),
        () -> assertThat(login("new" + steps[0]++ / 10, ALICE, true)).isTrue());
  }

  @Test
  void a_client_with_many_names_gets_one_check_per_second() {
    int checks = 0;
    for (int name = 0; name < 6000; name++) {
      checks += login("guesser", name, false) ? 1 : 0;
      pass(STEP);
    }
    assertThat(checks).isBetween(600, 700);
  }

  /** Starts checks that do not end. Returns how many have started. */
  private long parallelChecks(int logins, IntFunction<Login> begin) {
    List<Login> all = IntStream.range(0, logins).mapToObj(begin).toList();
    assertThat(all).noneMatch(Login::isLimited);
    List<Login> started = all.stream().filter(login -> login.startCheck().isEmpty()).toList();
    started.forEach(login -> login.endCheck(true));
    return started.size();
  }

  @Test
  void parallel_guesses_stay_within_each_limit() {
    assertThat(parallelChecks(60, i -> limiter.begin("one client", ALICE))).isEqualTo(20);
    assertThat(parallelChecks(300, i -> limiter.begin("bot" + i, 2))).isEqualTo(100);
    assertThat(parallelChecks(60, i -> limiter.begin("guesser", 1000 + i))).isEqualTo(60);
    assertThat(parallelChecks(60, i -> limiter.begin("guesser", 2000 + i))).isEqualTo(40);
  }

  @Test
  void parallel_logins_with_correct_passwords_use_up_no_limit() {
    for (int round = 0; round < 10; round++) {
      List<Login> logins =
          IntStream.range(0, 60).mapToObj(i -> limiter.begin("office", i)).toList();
      assertThat(logins).allMatch(login -> login.startCheck().isEmpty());
      logins.forEach(login -> login.endCheck(false));
    }
  }

  @Test
  void a_client_with_one_name_gets_one_check_per_interval() {
    int checks = 0;
    for (int i = 0; i < 5900; i++) {
      checks += login("guesser", ALICE, false) ? 1 : 0;
      pass(STEP);
    }
    assertThat(checks).isBetween(130, 140);
  }
}
