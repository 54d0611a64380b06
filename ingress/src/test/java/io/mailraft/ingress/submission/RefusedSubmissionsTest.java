package io.mailraft.ingress.submission;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.RefusedSubmission;
import io.mailraft.api.admin.RefusedSubmissionList;
import io.mailraft.api.link.RefusedQuestion;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RefusedSubmissionsTest {
  private static final int ENTRIES = 200;
  private static final long BYTES = (long) ENTRIES * RefusedSubmissions.ENTRY_BYTES_MIN;

  private Instant now = Instant.parse("2030-01-01T00:00:00Z");
  private final RefusedSubmissions refused =
      new RefusedSubmissions("n1", () -> now, Duration.ofDays(7), BYTES);

  private void add(String user, boolean stranger, String client, List<String> recipients) {
    refused.add(
        new RefusedMessage(
            "feeder",
            "ESMTP",
            InetAddress.ofLiteral(client),
            user,
            stranger,
            "from@example.com",
            recipients,
            "550 5.7.1 No"));
  }

  private void add(String user, String client, String recipient) {
    add(user, false, client, List.of(recipient));
  }

  private List<RefusedSubmission> find(String address) {
    return refused
        .find(
            RefusedQuestion.newBuilder()
                .setAddress(address)
                .setAllOwners(true)
                .setLimit(100)
                .build())
        .getSubmissionsList();
  }

  private RefusedSubmissionList ofOwner(String owner, int limit) {
    return refused.find(RefusedQuestion.newBuilder().setOwner(owner).setLimit(limit).build());
  }

  @Test
  void i9_floods_of_clients_accounts_and_strangers_displace_only_their_own_entries() {
    for (int i = 0; i < 10; i++) {
      add("quiet", "192.0.2.1", i + "@account.example");
      add("noisy", "192.0.2.2", i + "@client.example");
      add("", "192.0.2.3", i + "@anonymous.example");
    }
    for (int i = 0; i < 10 * ENTRIES; i++) {
      add("noisy", "192.0.2.4", i + "@flood.example");
      add("spread", "2001:db8:%x::1".formatted(i), i + "@spread.example");
      add("", true, "2001:db8:%x::1".formatted(i), List.of(i + "@stranger.example"));
    }

    assertThat(refused.bytes()).isEqualTo(BYTES);
    for (String domain : List.of("@account.example", "@client.example", "@anonymous.example")) {
      assertThat(find(domain)).as(domain).hasSize(10);
    }
    for (String domain : List.of("@flood.example", "@spread.example", "@stranger.example")) {
      assertThat(find(0 + domain)).as(domain).isEmpty();
      assertThat(find((10 * ENTRIES - 1) + domain)).as(domain).hasSize(1);
    }
  }

  @Test
  void i17_an_entry_is_removed_a_week_after_its_last_repetition() {
    add("shop", "192.0.2.1", "again@example.net");
    add("shop", "192.0.2.1", "once@example.net");
    now = now.plus(Duration.ofDays(5));
    add("shop", "192.0.2.1", "again@example.net");
    assertThat(find("From@example.com"))
        .extracting(RefusedSubmission::getCount)
        .containsExactly(2L, 1L);

    now = now.plus(Duration.ofDays(5));
    assertThat(find(""))
        .extracting(one -> one.getRecipients(0))
        .containsExactly("again@example.net");
    now = now.plus(Duration.ofDays(5));
    refused.removeOld();
    assertThat(refused.bytes()).isZero();
  }

  @Test
  void i12_an_owner_finds_only_its_own_submissions() {
    add("shop:1", "192.0.2.1", "first@example.net");
    add("shop:1", "192.0.2.2", "second@example.net");
    add("shop:2", "192.0.2.1", "later@example.net");
    add(":shop:1", "192.0.2.1", "named@example.net");
    add("", true, "192.0.2.1", List.of("stranger@example.net"));

    assertThat(ofOwner("shop:1", 9).getSubmissionsList())
        .extracting(one -> one.getRecipients(0))
        .containsExactly("second@example.net", "first@example.net");
    assertThat(ofOwner("shop:1", 1).getMore()).isTrue();
    assertThat(ofOwner("", 9).getSubmissionsList())
        .extracting(one -> one.getRecipients(0))
        .containsExactly("named@example.net");
  }

  @Test
  void an_answer_names_the_wanted_one_of_many_recipients_first() {
    add(
        "shop",
        false,
        "192.0.2.1",
        IntStream.range(0, 1_500).mapToObj(i -> i + "@example.net").toList());

    RefusedSubmission found = find("999@example.net").getFirst();
    assertThat(found.getRecipientsList()).hasSize(10).startsWith("999@example.net");
    assertThat(found.getRecipientCount()).isEqualTo(1_500);
    assertThat(find(RefusedSubmissions.KEPT_RECIPIENTS_MAX + "@example.net")).isEmpty();
  }
}
