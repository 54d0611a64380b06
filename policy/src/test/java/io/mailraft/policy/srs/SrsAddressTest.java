package io.mailraft.policy.srs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.policy.srs.SrsAddress.Reversed;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SrsAddressTest {
  private static final byte[] KEY = "tops3cr3t".getBytes(UTF_8);
  private static final byte[] OLD_KEY = "olds3cr3t".getBytes(UTF_8);
  private static final Instant DAY = Instant.parse("2026-12-23T12:00:00Z");

  private static final List<String> SENDERS =
      List.of(
          "alice@otherdomain.example",
          "Some+One@CamelCase.Example",
          "a=b=c@eq.example",
          "SRS0=opaque=xx=a.example=b@fwd.example",
          "srs0+opaque=xx=a.example=b@fwd.example",
          "SRS1=hhhh=fwd.example==HHH=TT=a.example=b@fwd2.example");

  /** Runs Mail::SRS, another implementation. */
  private static List<String> perl(String method, String secret, List<String> addresses)
      throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                "perl",
                "-MMail::SRS",
                "-e",
                """
                my ($method, $secret) = splice(@ARGV, 0, 2);
                my $srs = Mail::SRS->new(Secret => $secret, MaxAge => 21, HashLength => 10, AlwaysRewrite => 1);
                print $method eq 'forward' ? $srs->forward($_, 'srs.example.com') : $srs->reverse($_), "\\n" for @ARGV;
                """,
                method,
                secret));
    command.addAll(addresses);
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    return new String(process.getInputStream().readAllBytes(), UTF_8).lines().toList();
  }

  private static String forward(String sender, Instant now) {
    return SrsAddress.forward(sender, KEY, now).orElseThrow() + "@srs.example.com";
  }

  private static Reversed reverse(String address, Instant now, byte[]... keys) {
    return SrsAddress.reverse(
        address.substring(0, address.lastIndexOf('@')), List.of(keys), false, now);
  }

  @Test
  @Needs(Prerequisite.MAIL_SRS)
  void another_implementation_makes_the_same_addresses_and_reads_ours() throws Exception {
    Instant now = Instant.now();
    List<String> ours = SENDERS.stream().map(sender -> forward(sender, now)).toList();
    assertThat(perl("forward", "tops3cr3t", SENDERS)).isEqualTo(ours);
    List<String> reversed = perl("reverse", "tops3cr3t", ours);
    assertThat(ours.stream().map(address -> reverse(address, now, KEY)))
        .isEqualTo(reversed.stream().map(Reversed.Original::new).toList())
        .hasSameSizeAs(SENDERS);
    assertThat(reversed.getFirst()).isEqualTo("alice@otherdomain.example");
  }

  @ParameterizedTest
  @CsvSource({
    "alice@otherdomain.example, SRS0=GSrB=KK=otherdomain.example=alice",
    "Some+One@CamelCase.Example, SRS0=5r1t=KK=CamelCase.Example=Some+One",
    "SRS0=opaque=xx=a.example=b@fwd.example, SRS1=YaX2=fwd.example==opaque=xx=a.example=b",
    "SRS0+opaque=xx=a.example=b@fwd.example, SRS1=5/B1=fwd.example=+opaque=xx=a.example=b",
    "SRS1=hhhh=fwd.example==HHH=TT=a.example=b@fwd2.example,"
        + " SRS1=onee=fwd.example==HHH=TT=a.example=b"
  })
  void addresses_equal_those_of_postsrsd_except_for_the_longer_hash(String sender, String theirs) {
    String ours = SrsAddress.forward(sender, KEY, DAY).orElseThrow();
    assertThat(ours.substring(0, 9) + ours.substring(15)).isEqualTo(theirs);
    assertThat(SrsAddress.reverse(theirs, List.of(KEY), false, DAY))
        .isEqualTo(new Reversed.Forged());
    assertThat(SrsAddress.reverse(theirs, List.of(KEY), true, DAY))
        .isInstanceOf(Reversed.Original.class)
        .isEqualTo(SrsAddress.reverse(ours, List.of(KEY), false, DAY));
  }

  @Test
  void a_hash_has_at_least_four_characters_and_only_ascii_letters_change_their_case() {
    for (String local :
        List.of(
            "SRS0=GSr=KK=otherdomain.example=alice",
            "SRS0==KK=otherdomain.example=alice",
            "SRS0=GSrB=\u212AK=otherdomain.example=alice",
            "SRS0=GSrB=KKo=therdomain.example=alice",
            "SRS0=GSrB=KK=otherdomain.examplealice=")) {
      assertThat(SrsAddress.reverse(local, List.of(KEY), true, DAY))
          .as(local)
          .isEqualTo(new Reversed.Forged());
    }
  }

  @Test
  void addresses_are_valid_for_three_weeks_and_in_any_case() {
    String address = forward("alice@otherdomain.example", DAY);
    Reversed original = new Reversed.Original("alice@otherdomain.example");
    assertThat(reverse(address, DAY, KEY)).isEqualTo(original);
    assertThat(reverse(address, DAY.plus(Duration.ofDays(21)), KEY)).isEqualTo(original);
    assertThat(reverse(address, DAY.minus(Duration.ofDays(1)), KEY)).isEqualTo(original);
    assertThat(reverse(address, DAY.plus(Duration.ofDays(22)), KEY))
        .isEqualTo(new Reversed.Expired());
    assertThat(reverse(address.toLowerCase(java.util.Locale.ROOT), DAY, KEY)).isEqualTo(original);
  }

  @Test
  void old_keys_stay_valid_and_others_are_not() {
    String address =
        SrsAddress.forward("alice@otherdomain.example", OLD_KEY, DAY).orElseThrow() + "@x";
    assertThat(reverse(address, DAY, KEY, OLD_KEY)).isInstanceOf(Reversed.Original.class);
    assertThat(reverse(address, DAY, KEY)).isEqualTo(new Reversed.Forged());
    assertThat(reverse(address.replace("alice", "bob"), DAY, OLD_KEY))
        .isEqualTo(new Reversed.Forged());
    assertThat(reverse("SRS0=GS=KK=otherdomain.example=alice@x", DAY, KEY))
        .isEqualTo(new Reversed.Forged());
    assertThat(reverse("SRS0=@x", DAY, KEY)).isEqualTo(new Reversed.Forged());
  }

  @Test
  void senders_that_would_be_too_long_or_need_quotes_are_kept() {
    assertThat(
            SrsAddress.reverse(
                SrsAddress.forward("a".repeat(64) + "@otherdomain.example", KEY, DAY).orElseThrow(),
                List.of(KEY),
                false,
                DAY))
        .isInstanceOf(Reversed.Original.class);
    assertThat(SrsAddress.forward("a".repeat(230) + "@otherdomain.example", KEY, DAY)).isEmpty();
    assertThat(SrsAddress.forward("\"a b\"@otherdomain.example", KEY, DAY)).isEmpty();
    assertThat(SrsAddress.forward("a@[192.0.2.1]", KEY, DAY)).isEmpty();
  }
}
