package io.mailraft.delivery.dkim;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.mail.dkim.BodyHash;
import io.mailraft.mail.dkim.BodyHashes;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.testkit.DkimVerifier;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.apache.james.jdkim.DKIMSigner;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DkimSignerTest {
  private static final Map<String, String> RECORDS = new HashMap<>();
  private static List<SigningKey> keys = List.of();

  @BeforeAll
  static void generate() throws Exception {
    keys =
        List.of(
            key("example.com", "rsa1", KeyAlgorithm.RSA),
            key("example.com", "ed1", KeyAlgorithm.ED25519),
            key("provider.example", "p1", KeyAlgorithm.RSA));
  }

  private static SigningKey key(String domain, String selector, KeyAlgorithm algorithm)
      throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm.keyFactory());
    if (algorithm == KeyAlgorithm.RSA) {
      generator.initialize(1024); // A key of the default size takes seconds.
    }
    KeyPair pair = generator.generateKeyPair();
    RECORDS.put(
        PublicKeyRecord.name(domain, selector), PublicKeyRecord.text(algorithm, pair.getPublic()));
    return SigningKey.of(domain, selector, algorithm, pair.getPrivate().getEncoded());
  }

  private static byte[] sign(String header, String body) throws Exception {
    byte[] bytes = body.getBytes(ISO_8859_1);
    BodyHash hash = new BodyHash();
    hash.update(bytes, 0, bytes.length);
    byte[] signatures =
        DkimSigner.sign(
            HeaderFields.parse(header.getBytes(ISO_8859_1)),
            Base64.getEncoder().encodeToString(hash.finish()),
            keys,
            Instant.now(),
            DkimSigner.VALIDITY);
    ByteArrayOutputStream message = new ByteArrayOutputStream();
    message.writeBytes(signatures);
    message.writeBytes((header + "\r\n").getBytes(ISO_8859_1));
    message.writeBytes(bytes);
    return message.toByteArray();
  }

  @Test
  @Needs(Prerequisite.DKIM_VERIFIERS)
  void independent_verifiers_accept_all_signatures_of_random_messages() throws Exception {
    List<byte[]> messages = new ArrayList<>();
    Random random = new Random(17);
    for (int i = 0; i < 300; i++) {
      messages.add(sign(header(random), body(random)));
    }
    assertThat(DkimVerifier.errors(RECORDS, messages)).isEmpty();
  }

  private static String header(Random random) {
    String[] words = {
      "a",
      "word",
      " ",
      "  ",
      "\t",
      "\r\n ",
      "\r\n\t\t",
      ";",
      "\u00e9",
      "\u00c3\u00a9",
      ":",
      "=",
      "."
    };
    String[] names = {
      "Subject",
      "TO",
      "cc",
      "References",
      "List-Unsubscribe",
      "Reply-To",
      "X-Other",
      "Date",
      "DKIM-Signature-Not",
      "Content-Type"
    };
    StringBuilder header = new StringBuilder("From: Ada <ada@example.com>\r\n");
    for (int field = random.nextInt(12); field > 0; field--) {
      header.append(names[random.nextInt(names.length)]).append(":");
      for (int word = random.nextInt(20); word > 0; word--) {
        header.append(words[random.nextInt(words.length)]);
      }
      // A line of only blanks would end the header section for some readers.
      header.append("x\r\n");
    }
    return header.toString();
  }

  private static String body(Random random) {
    String[] words = {"a", "word", " ", " ", "\t", "\r\n", "\r\n\r\n", "\u00e9", ".", "--", "="};
    StringBuilder body = new StringBuilder();
    for (int word = random.nextInt(60); word > 0; word--) {
      body.append(words[random.nextInt(words.length)]);
    }
    // SMTP has no other form of an incomplete last line.
    return body.isEmpty() ? "" : body.append("\r\n".repeat(1 + random.nextInt(4))).toString();
  }

  @Test
  @Needs(Prerequisite.DKIM_VERIFIERS)
  void a_changed_or_added_field_breaks_the_signatures() throws Exception {
    String header = "From: ada@example.com\r\nSubject: x\r\n";
    byte[] signed = sign(header, "text\r\n");
    String text = new String(signed, ISO_8859_1);
    assertThat(
            DkimVerifier.errors(
                RECORDS,
                List.of(
                    text.replace("Subject: x", "Subject: y").getBytes(ISO_8859_1),
                    text.replace("text", "test").getBytes(ISO_8859_1),
                    text.replace("Subject: x", "Reply-To: eve@example.net\r\nSubject: x")
                        .getBytes(ISO_8859_1),
                    text.replace("Subject: x", "Subject: x\r\nSubject: y").getBytes(ISO_8859_1),
                    text.replace("Subject: x", "List-Id: <x>\r\nSubject:   x")
                        .getBytes(ISO_8859_1))))
        .filteredOn(error -> error.contains("python3-dkim"))
        .extracting(error -> error.substring(0, 1))
        .containsExactly("0", "0", "0", "1", "1", "1", "2", "2", "2", "3", "3", "3");
  }

  @Test
  void lines_are_short() throws Exception {
    String many = "To: a@example.net\r\n".repeat(200);
    assertThat(new String(sign("From: ada@example.com\r\n" + many, "x\r\n"), ISO_8859_1).lines())
        .allSatisfy(line -> assertThat(line).hasSizeLessThan(79));
  }

  private static boolean isSignedBy(String domain, String message, Duration later)
      throws IOException {
    byte[] bytes = message.getBytes(ISO_8859_1);
    BodyHashes body = new BodyHashes();
    for (int i = 0; i < bytes.length; i += 3) {
      body.update(ByteBuffer.wrap(bytes, i, Math.min(3, bytes.length - i)));
    }
    return new SignatureVerifier(
            name -> RECORDS.containsKey(name) ? List.of(RECORDS.get(name)) : List.of(),
            InstantSource.offset(InstantSource.system(), later))
        .isSignedBy(Set.of(domain), HeaderFields.parse(bytes), body);
  }

  @ParameterizedTest
  @ValueSource(strings = {"simple/simple", "simple/relaxed", "relaxed/simple", "relaxed/relaxed"})
  void the_verifier_accepts_the_signatures_of_another_program_until_the_message_changes(
      String forms) throws Exception {
    Random random = new Random(5);
    DKIMSigner signer =
        new DKIMSigner(
            "v=1; a=rsa-sha256; c=%s; d=provider.example; s=p1; h=From:Subject:To; bh=; b=;"
                .formatted(forms),
            keys.getLast().key());
    for (int i = 0; i < 20; i++) {
      String message =
          "From: ada@example.com\r\nSUBJECT:  a\r\n\tb \r\n\r\ntext  \r\n"
              + body(random).replace('\u00e9', 'e');
      String signed =
          signer.sign(new ByteArrayInputStream(message.getBytes(ISO_8859_1))) + "\r\n" + message;
      assertThat(isSignedBy("provider.example", signed, Duration.ZERO)).as(signed).isTrue();
      assertThat(isSignedBy("example.com", signed, Duration.ZERO)).isFalse();
      for (String changed :
          List.of(
              signed + "more\r\n",
              signed.replace("ada@", "eve@"),
              "To: a@example.net\r\n" + signed)) {
        assertThat(isSignedBy("provider.example", changed, Duration.ZERO)).as(changed).isFalse();
      }
    }
  }

  @Test
  void signatures_expire_after_a_week() throws Exception {
    // Only the signature with Ed25519 keeps its key.
    String signed =
        new String(sign("From: ada@example.com\r\n", "text\r\n"), ISO_8859_1)
            .replace("s=rsa1", "s=gone");
    assertThat(isSignedBy("example.com", signed, Duration.ofDays(6))).isTrue();
    assertThat(isSignedBy("example.com", signed, Duration.ofDays(8))).isFalse();
  }
}
