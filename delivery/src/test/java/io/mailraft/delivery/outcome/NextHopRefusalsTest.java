package io.mailraft.delivery.outcome;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.zone.RefusedMail;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.DsnParameters;
import io.mailraft.delivery.MessageMetadata;
import io.mailraft.delivery.outcome.NextHopRefusals.Hop;
import io.mailraft.delivery.reply.RefusalCause;
import io.mailraft.runtime.flow.Flow;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Three nodes that take turns with the attempts, in simulated time. */
final class NextHopRefusalsTest {
  private static final Hop HOP = new Hop("default", "smtp.example.com");
  private static final Hop OTHER_HOST = new Hop("default", "backup.example.com");
  private static final Hop OTHER_LOGIN = new Hop("shop", "smtp.example.com");
  private static final List<Hop> HOPS = List.of(HOP, OTHER_HOST, OTHER_LOGIN);
  private static final MessageMetadata MESSAGE =
      new MessageMetadata("", 1, false, false, false, "", "", "", "", "", "", 0);

  private final List<NextHopRefusals> nodes = new ArrayList<>();
  private final Map<Hop, Optional<RefusedMail>> stored =
      HOPS.stream().collect(Collectors.toMap(hop -> hop, _ -> Optional.empty()));
  private final Map<String, String> lastReplies = new HashMap<>();
  private Instant now = Instant.parse("2027-01-01T00:00:00Z");
  private RefusalCause cause = RefusalCause.UNKNOWN;
  private boolean canBounce = true;
  private int turn;

  @BeforeEach
  void startNodes() {
    nodes.clear();
    for (int i = 0; i < 3; i++) {
      nodes.add(new NextHopRefusals(() -> now));
      nodes.getLast().follow(stored);
    }
  }

  private NextHopRefusals nextNode() {
    now = now.plusNanos(300_000);
    return nodes.get(turn++ % nodes.size());
  }

  /** Lets all nodes share their results, in the reverse order of their turns. */
  private void pass(Duration time) {
    for (int round = 0; round < 3; round++) {
      for (NextHopRefusals node : nodes.reversed()) {
        HOPS.forEach(
            hop -> node.share(hop, change -> stored.compute(hop, (_, old) -> change.apply(old))));
      }
    }
    now = now.plus(time);
  }

  private Claim claim(Hop hop, String id) {
    return new Claim(
        id,
        1,
        1,
        hop.zone(),
        "example.net",
        "bob@example.net",
        MESSAGE,
        0,
        Optional.empty(),
        Claim.OtherSources.ALL,
        0,
        false,
        DsnParameters.NONE,
        Claim.Incidents.NONE,
        Flow.DEFAULT,
        1,
        Duration.ZERO,
        lastReplies.getOrDefault(id, ""));
  }

  private Optional<NextHopRefusals.Wait> refuse(String id) {
    Optional<NextHopRefusals.Wait> wait =
        nextNode().onRefused(claim(HOP, id), HOP.host(), "554 No", cause, canBounce);
    wait.ifPresent(waiting -> lastReplies.put(id, waiting.text()));
    return wait;
  }

  private void accept(Hop hop, String id, Duration took) {
    nextNode().onAccepted(claim(hop, id), hop.host(), took);
  }

  private void accept(String id) {
    accept(HOP, id, Duration.ZERO);
  }

  private static List<String> ids(String prefix, int count) {
    return IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"PT0.005S", "PT14S", "PT11H"})
  void a_message_waits_until_the_host_accepts_another_one(Duration pause) {
    accept("earlier");
    assertThat(refuse("refused")).isPresent();
    pass(pause);
    startNodes();
    assertThat(refuse("refused")).isPresent();
    now = now.plus(pause);
    accept("other");
    pass(Duration.ZERO);
    startNodes();
    assertThat(refuse("refused")).isEmpty();
  }

  @Test
  void an_acceptance_counts_if_it_is_stored_before_the_refusal() {
    assertThat(refuse("refused")).isPresent();
    now = now.plusMillis(100);
    accept("other");
    pass(Duration.ofMinutes(5));
    assertThat(refuse("refused")).isEmpty();
  }

  @Test
  void mail_in_flight_and_mail_of_other_hosts_and_logins_do_not_count() {
    assertThat(refuse("refused")).isPresent();
    pass(Duration.ofSeconds(5));
    accept(HOP, "in flight", Duration.ofSeconds(6));
    accept(OTHER_HOST, "other", Duration.ZERO);
    accept(OTHER_LOGIN, "other", Duration.ZERO);
    pass(Duration.ofMinutes(5));
    assertThat(refuse("refused")).isPresent();
  }

  @ParameterizedTest
  @CsvSource({"new, 9", "backlog, 1", "backlog, 9"})
  void a_limit_that_lets_some_mail_through_bounces_no_backlog(String kind, int count) {
    List<String> backlog = new ArrayList<>(ids("backlog", 10));
    assertThat(backlog).allMatch(id -> refuse(id).isPresent());
    pass(Duration.ofHours(1));
    for (String id : ids(kind, count)) {
      accept(id);
      backlog.remove(id);
      pass(Duration.ofSeconds(1));
    }
    assertThat(backlog).allMatch(id -> refuse(id).isPresent());
  }

  @Test
  void a_host_that_accepts_what_it_has_refused_has_a_limit() {
    assertThat(ids("backlog", 2)).allMatch(id -> refuse(id).isPresent());
    pass(Duration.ofMinutes(5));
    for (String id : List.of("backlog0", "new0", "new1", "new2")) {
      accept(id);
      pass(Duration.ofSeconds(1));
    }
    assertThat(refuse("backlog1")).isPresent();
  }

  @Test
  void single_refusals_among_thousands_of_messages_a_second_bounce_at_their_retry() {
    for (int i = 0; i < 10_000; i++) {
      if (i % 100 == 0) {
        assertThat(refuse("refused" + i / 100)).isPresent();
      }
      accept(HOP, "other" + i, Duration.ofMillis(200));
      if (i % 3_000 == 0) {
        pass(Duration.ZERO);
      }
    }
    pass(Duration.ofSeconds(15));
    ids("later", 20).forEach(this::accept);
    pass(Duration.ZERO);
    assertThat(ids("refused", 100)).allMatch(id -> refuse(id).isEmpty());
  }

  @ParameterizedTest
  @CsvSource({
    "UNKNOWN, false, true",
    "ACCOUNT, true, true",
    "LIMIT, true, true",
    "LIMIT, true, false"
  })
  void mail_waits_for_at_most_a_day_unless_the_rules_defer_it(
      RefusalCause known, boolean acceptsOtherMail, boolean ends) {
    cause = known;
    canBounce = ends;
    assertThat(refuse("refused")).isPresent();
    pass(Duration.ofHours(1));
    if (acceptsOtherMail) {
      accept("other");
    }
    pass(Duration.ofHours(22));
    assertThat(refuse("refused").orElseThrow().atMost().map(Duration::toMinutes))
        .isIn(ends ? List.of(Optional.of(59L), Optional.of(60L)) : List.of(Optional.empty()));
    pass(Duration.ofHours(1));
    assertThat(refuse("refused").isEmpty()).isEqualTo(ends);
  }
}
