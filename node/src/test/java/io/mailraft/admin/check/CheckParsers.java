package io.mailraft.admin.check;

import io.mailraft.admin.check.dns.DnsLookups;
import io.mailraft.admin.check.spf.SpfEvaluation;
import io.mailraft.admin.check.spf.SpfResult;
import io.mailraft.mail.header.HeaderList;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class CheckParsers {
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
    return new DmarcCheck(txt(record)).check("example.com", Optional.of(true), true);
  }

  public static Object header(byte[] section) {
    return HeaderCheck.check(HeaderList.parse(section, section.length), "example.com");
  }
}
