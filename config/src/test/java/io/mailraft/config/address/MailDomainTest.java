package io.mailraft.config.address;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.value.DomainName;
import java.net.IDN;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class MailDomainTest {

  @ParameterizedTest
  @CsvSource({
    "user@example.com, example.com",
    "user@EXAMPLE.Com, example.com",
    "user@a, a",
    "user@a_b.example, a_b.example",
    "user@_x.example, _x.example",
    "user@1a.2b, 1a.2b",
    "user@xn--strae-oqa.example, xn--strae-oqa.example",
    "user@XN--STRAE-OQA.example, xn--strae-oqa.example",
    "'\"a@b\"@example.com', example.com",
    "'\"a b\"@example.com', example.com",
    "a@b@example.com, example.com",
    "\u00fcser@example.com, example.com",
    "user@[192.0.2.1], [192.0.2.1]",
    "user@[IPv6:2001:DB8::1], [IPv6:2001:db8:0:0:0:0:0:1]",
    "user@[ipv6:2001:db8:0::1], [IPv6:2001:db8:0:0:0:0:0:1]",
    "user@[IPv6:::ffff:192.0.2.1], [192.0.2.1]"
  })
  void anAddressHasTheDomainAfterItsLastAtSign(String address, String domain) {
    assertThat(MailDomain.ofAddress(address)).contains(domain);
  }

  @ParameterizedTest
  @CsvSource({
    "b\u00fccher.example, xn--bcher-kva.example",
    "B\u00dcCHER.example, xn--bcher-kva.example",
    "bu\u0308cher.example, xn--bcher-kva.example",
    // Sharp s and final sigma are separate letters, unlike in IDNA2003.
    "stra\u00dfe.example, xn--strae-oqa.example",
    "STRA\u1e9eE.example, xn--strae-oqa.example",
    "\u03bf\u03b4\u03bf\u03c2, xn--pxavbm",
    "\u039f\u0394\u039f\u03a3, xn--pxavbq",
    "\u0130x, xn--ix-rub",
    // Punycode samples of RFC 3492, section 7.1.
    "\u4ed6\u4eec\u4e3a\u4ec0\u4e48\u4e0d\u8bf4\u4e2d\u6587, xn--ihqwcrb4cv8a8dqg056pqjye",
    "\u043f\u043e\u0447\u0435\u043c\u0443\u0436\u0435\u043e\u043d\u0438\u043d\u0435\u0433\u043e\u0432\u043e\u0440\u044f\u0442\u043f\u043e\u0440\u0443\u0441\u0441\u043a\u0438,"
        + " xn--b1abfaaepdrnnbgefbadotcwatmq2g4l",
    "3\u5e74b\u7d44\u91d1\u516b\u5148\u751f, xn--3b-ww4c5e180e575a65lsy2b",
    // Full-width letters and the full stops of other scripts.
    "\uff45\uff58.\uff43\uff4f\uff4d, ex.com",
    "\u4f8b\u3002\u4f8b\uff0eexample\uff61com, xn--fsq.xn--fsq.example.com",
    "\u0939\u093f\u0928\u094d\u0926\u0940.example, xn--j2bd4cyah0f.example"
  })
  void anInternationalDomainBecomesItsALabels(String domain, String ascii) {
    assertThat(MailDomain.of(domain)).contains(ascii);
    assertThat(DomainName.unicode(ascii)).doesNotContain("xn--");
    assertThat(MailDomain.of(DomainName.unicode(ascii))).contains(ascii);
  }

  @ParameterizedTest
  @ValueSource(strings = {"xn--a", "xn--abc-", "xn--99999999999999", "xn--a-_b", "xn--n3h"})
  void an_invalid_a_label_has_no_u_label(String label) {
    assertThat(DomainName.unicode(label + ".example")).isEqualTo(label + ".example");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "user",
        "user@",
        "@example.com",
        "user@.",
        "user@example.com.",
        "user@.example.com",
        "user@example..com",
        "user@-a.example",
        "user@a-.example",
        "user@exa mple.com",
        "user@example.com>",
        "user@exam\u0000ple.com",
        "user@example.com\r\n",
        "user@192.0.2.1",
        "user@a.1",
        "user@[192.0.2.256]",
        "user@[192.0.2]",
        "user@[192.0.2.1",
        "user@192.0.2.1]",
        "user@[]",
        "user@[2001:db8::1]",
        "user@[IPv6:192.0.2.1]",
        "user@[IPv6:fe80::1%eth0]",
        "user@[x:y]",
        "user@\u2488com",
        "user@\u0301a.example",
        "user@a\u200db.example",
        "user@xn--\u00fc.example",
        "user@\u00ad.example",
        "user@\ud800.example",
        "user@\u2603.example"
      })
  void what_no_name_server_could_know_is_no_domain(String address) {
    assertThat(MailDomain.ofAddress(address)).isEmpty();
  }

  @Test
  void labels_and_domains_have_their_limits() {
    String label = "a".repeat(63);
    assertThat(MailDomain.of(label + ".example")).isPresent();
    assertThat(MailDomain.of(label + "a.example")).isEmpty();
    String longest = String.join(".", label, label, label, "a".repeat(61));
    assertThat(MailDomain.of(longest)).contains(longest);
    assertThat(MailDomain.of(longest + "a")).isEmpty();
    assertThat(MailDomain.of("\u00fc".repeat(200))).isEmpty();
  }

  @Test
  void a_domain_that_is_spelled_already_is_judged_as_one_in_capitals() {
    long seed = Long.getLong("mailraft.seed", 20_261_123L);
    Random random = new Random(seed);
    String letters = "aaz019-._";
    for (int round = 0; round < 50_000; round++) {
      StringBuilder text = new StringBuilder();
      for (int i = random.nextInt(9); i > 0; i--) {
        String part = String.valueOf(letters.charAt(random.nextInt(letters.length())));
        text.append(random.nextInt(50) == 0 ? "x".repeat(60 + random.nextInt(5)) : part);
      }
      String plain = text.toString();
      // An upper-case letter forces the full conversion.
      assertThat(MailDomain.of(plain))
          .as("seed %s for %s", seed, plain)
          .isEqualTo(MailDomain.of("A." + plain).map(domain -> domain.substring(2)));
    }
  }

  @Test
  void where_the_old_and_the_new_standard_agree_so_does_the_library() {
    long seed = Long.getLong("mailraft.seed", 20_260_104L);
    Random random = new Random(seed);
    String letters =
        "abcz019\u00e4\u00fc\u00e9\u0142\u03b1\u03c9\u0436\u05d0\u0639\u4e2d\u65e5\ud55c\u0e01";
    for (int round = 0; round < 20_000; round++) {
      StringBuilder label = new StringBuilder("x");
      for (int i = random.nextInt(12); i > 0; i--) {
        label.append(letters.charAt(random.nextInt(letters.length())));
      }
      // The library checks the Bidi rule and this code does not. Without the two right-to-left
      // letters the rule does not apply.
      String text = label.toString().replaceAll("[\u05d0\u0639]", "");
      assertThat(MailDomain.of(text))
          .as("seed %s, round %s", seed, round)
          .contains(IDN.toASCII(text));
      assertThat(DomainName.unicode(IDN.toASCII(text))).isEqualTo(text);
    }
  }

  @Test
  void no_input_raises_anything_and_every_answer_is_its_own_spelling() {
    long seed = Long.getLong("mailraft.seed", 20_260_105L);
    Random random = new Random(seed);
    List<String> parts =
        List.of(
            "user@",
            "@",
            "[",
            "]",
            "IPv6:",
            "::1",
            "192.0.2.1",
            ".",
            "-",
            "xn--",
            "example",
            "COM",
            "\u00df",
            "\u0130",
            "\u03a3",
            "\u200d",
            "\u00ad",
            "\uff0e",
            "\u3002",
            "\ud83d",
            "\udc00",
            "\0",
            "\u0301",
            "1",
            "_",
            "\"",
            " ",
            "%");
    for (int round = 0; round < 50_000; round++) {
      StringBuilder address = new StringBuilder("a@");
      for (int i = random.nextInt(10); i > 0; i--) {
        if (random.nextInt(4) == 0) {
          address.appendCodePoint(random.nextInt(0x110000));
        } else {
          address.append(parts.get(random.nextInt(parts.size())));
        }
      }
      String text = address.toString();
      Optional<String> domain = MailDomain.ofAddress(text);
      domain.ifPresent(spelled -> {
        assertThat(spelled)
            .as("seed %s for %s", seed, text)
            .matches("[a-z0-9._-]+|\\[[IPv6a-f0-9:.]+]");
        assertThat(MailDomain.of(spelled)).as("seed %s for %s", seed, text).contains(spelled);
      });
    }
  }
}
