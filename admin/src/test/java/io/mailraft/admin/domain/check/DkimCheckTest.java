package io.mailraft.admin.domain.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.admin.domain.check.Finding.Status;
import io.mailraft.admin.domain.dns.TxtRecord;
import io.mailraft.delivery.dkim.KeyAlgorithm;
import io.mailraft.delivery.dkim.PublicKeyRecord;
import io.mailraft.delivery.dkim.SigningKey;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Published DKIM records, with signatures of real keys that jDKIM verifies. */
class DkimCheckTest {
  private static final String NAME = "s1._domainkey.example.com";
  private static final ExpectedDkimRecord KEY = newKey(KeyAlgorithm.RSA);
  private static final ExpectedDkimRecord OTHER = newKey(KeyAlgorithm.RSA);

  /** Returns a signing key of example.com with the selector s1. */
  static ExpectedDkimRecord newKey(KeyAlgorithm algorithm) {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm.keyFactory());
      if (algorithm == KeyAlgorithm.RSA) {
        generator.initialize(1024);
      }
      KeyPair pair = generator.generateKeyPair();
      SigningKey key =
          SigningKey.of("example.com", "s1", algorithm, pair.getPrivate().getEncoded());
      return new ExpectedDkimRecord(
          NAME, PublicKeyRecord.text(algorithm, pair.getPublic()), true, () -> key);
    } catch (GeneralSecurityException e) {
      throw new AssertionError(e);
    }
  }

  /** Returns a record with the public key instead of the word KEY. */
  private static String withKey(String record) {
    return record.replace("KEY", PublicKeyRecord.publicKey(KEY.text()).orElseThrow());
  }

  private static Finding check(ExpectedDkimRecord key, String... published) {
    DkimCheck.Result result =
        new DkimCheck((_, _) -> List.of(published)).check("example.com", List.of(key));
    assertThat(result.findings()).hasSize(key.signs() ? 1 : 2);
    Finding finding = result.findings().getFirst();
    assertThat(!result.signers().isEmpty())
        .isEqualTo(key.signs() && finding.status() == Status.PASS);
    return finding;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "v=DKIM1; k=rsa; p=KEY",
        "p=KEY",
        "v=DKIM1;h=sha1:sha256;t=s;s=email;n=a note;x=unknown;p=KEY;"
      })
  void a_right_record_verifies_a_signature(String record) {
    assertThat(check(KEY, withKey(record)))
        .isEqualTo(Finding.pass("DKIM", NAME + " matches the key, and verifies a signature"));
  }

  @Test
  void spaces_in_the_key_are_allowed() {
    String spaced = new StringBuilder(KEY.text()).insert(100, ' ').toString();
    assertThat(check(KEY, spaced).status()).isEqualTo(Status.PASS);
  }

  @Test
  void a_second_record_fails_and_is_named() {
    String start = KEY.text().substring(0, 100);
    String rest = KEY.text().substring(100);
    for (List<String> records :
        List.of(
            List.of(KEY.text(), OTHER.text()), List.of(rest, KEY.text()), List.of(start, rest))) {
      Finding finding = check(KEY, records.toArray(String[]::new));
      String other = records.get(records.getFirst().equals(KEY.text()) ? 1 : 0);
      assertThat(finding.status()).isEqualTo(Status.FAIL);
      assertThat(finding.text())
          .startsWith(NAME + " has 2 TXT records, among them \"" + other.substring(0, 50));
      assertThat(finding.remedy())
          .contains("replace all of them with this one record: " + TxtRecord.of(NAME, KEY.text()));
    }
  }

  @Test
  void the_record_of_another_key_fails() {
    Finding finding = check(KEY, OTHER.text());
    assertThat(finding.status()).isEqualTo(Status.FAIL);
    assertThat(finding.text()).isEqualTo(NAME + " does not match the key");
    assertThat(finding.remedy()).contains(TxtRecord.of(NAME, KEY.text()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          v=DKIM1; h=sha1; p=KEY       | inappropriate hash
          v=DKIM1; k=ed25519; p=KEY    | inappropriate key type
          k=rsa; v=DKIM1; p=KEY        | MUST be the first
          v=dkim1; p=KEY               | Unknown version
          v=DKIM1 k=rsa; p=KEY         | Unknown version
          v=DKIM1; k=rsa; k=rsa; p=KEY | duplicate tag
          "v=DKIM1; p=KEY;"            | Syntax error
          """)
  void a_broken_record_with_the_right_key_fails(String record, String reason) {
    Finding finding = check(KEY, withKey(record));
    assertThat(finding.status()).isEqualTo(Status.FAIL);
    assertThat(finding.text()).contains("does not verify a signature: jDKIM reports", reason);
    assertThat(finding.remedy()).contains(TxtRecord.of(NAME, KEY.text()));
  }

  @Test
  void a_private_key_that_does_not_belong_to_the_stored_record_fails() {
    Finding finding =
        check(new ExpectedDkimRecord(NAME, KEY.text(), true, OTHER.privateKey()), KEY.text());
    assertThat(finding.status()).isEqualTo(Status.FAIL);
    assertThat(finding.text()).contains("does not verify a signature");
  }

  @Test
  void a_waiting_key_fails_only_if_its_broken_record_would_make_it_sign() {
    ExpectedDkimRecord waiting = new ExpectedDkimRecord(NAME, KEY.text(), false, KEY.privateKey());
    assertThat(check(waiting).status()).isEqualTo(Status.WARN);
    assertThat(check(waiting, withKey("h=sha1; p=KEY")).status()).isEqualTo(Status.FAIL);
  }

  @Test
  void a_key_that_the_node_cannot_read_fails() {
    ExpectedDkimRecord.KeyReader damaged =
        () -> {
          throw new IOException("the key is damaged");
        };
    Finding finding = check(new ExpectedDkimRecord(NAME, KEY.text(), true, damaged), KEY.text());
    assertThat(finding.status()).isEqualTo(Status.FAIL);
    assertThat(finding.text()).endsWith("this node cannot sign with it: the key is damaged");
  }

  @Test
  void an_ed25519_record_is_only_compared() {
    ExpectedDkimRecord key = newKey(KeyAlgorithm.ED25519);
    assertThat(check(key, key.text())).isEqualTo(Finding.pass("DKIM", NAME + " matches the key"));
  }

  /** The expression of jDKIM for the tag g needs quadratic time for this value. */
  @Test
  void i13_a_long_record_does_not_reach_the_verifier() {
    String record = withKey("p=KEY; g=" + "a".repeat(60_000) + "@");
    assertThat(check(KEY, record).text())
        .endsWith("the record has " + record.length() + " characters (limit 2000)");
  }
}
