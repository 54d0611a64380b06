package io.mailraft.admin.domain.check;

import io.mailraft.admin.domain.dns.DnsLookups;
import io.mailraft.admin.domain.spf.SpfEvaluation;
import io.mailraft.admin.domain.spf.SpfResult;
import io.mailraft.delivery.dkim.KeyAlgorithm;
import io.mailraft.delivery.dkim.SigningKey;
import io.mailraft.mail.header.HeaderFields;
import java.net.InetAddress;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class CheckParsers {
  private static final ExpectedDkimRecord KEY = dkimKey();

  private CheckParsers() {}

  private static DnsLookups txt(String record) {
    return (_, type) -> type == DnsLookups.RecordType.TXT ? List.of(record) : List.of("192.0.2.1");
  }

  public static boolean spf(String record) {
    return new SpfEvaluation(
                txt(record), InetAddress.ofLiteral("192.0.2.1"), "a@example.com", "mx.example")
            .evaluate("example.com")
            .result()
        == SpfResult.PASS;
  }

  public static Object dmarc(String record) {
    return new DmarcCheck(txt(record))
        .check("example.com", Map.of("example.com", Optional.of(true)), Set.of("example.com"));
  }

  /** Verifies a signature against a record that has the right key after the given tags. */
  public static Object dkim(String tags) {
    return new DkimCheck(txt(tags + ";" + KEY.text())).check("example.com", List.of(KEY));
  }

  private static ExpectedDkimRecord dkimKey() {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
      generator.initialize(1024);
      KeyPair pair = generator.generateKeyPair();
      SigningKey key =
          SigningKey.of("example.com", "s1", KeyAlgorithm.RSA, pair.getPrivate().getEncoded());
      String record = "p=" + Base64.getEncoder().encodeToString(pair.getPublic().getEncoded());
      return new ExpectedDkimRecord(key.toString(), record, true, () -> key);
    } catch (GeneralSecurityException e) {
      throw new AssertionError(e);
    }
  }

  public static Object header(byte[] section) {
    return HeaderCheck.check(HeaderFields.parse(section), "example.com");
  }
}
