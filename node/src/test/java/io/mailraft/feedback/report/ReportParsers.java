package io.mailraft.feedback.report;

import io.mailraft.delivery.dkim.SignatureVerifier;
import io.mailraft.mail.dkim.BodyHashes;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.queue.model.MessageId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class ReportParsers {

  private static final byte[] KEY = new byte[32];

  private ReportParsers() {}

  public static Object report(byte[] message) {
    ReportParser.describe(message);
    ReportParser.attachedMessage(message);
    ReportParser.identifier(message);
    return ReportParser.parse(message);
  }

  public static Object returnPath(String localPart) {
    return ReturnPath.verify(localPart, KEY);
  }

  /** Verifies the signatures of a message, and returns whether one has needed its key. */
  public static boolean signatures(byte[] message) throws IOException {
    BodyHashes body = new BodyHashes();
    body.update(ByteBuffer.wrap(message));
    List<String> lookups = new ArrayList<>();
    SignatureVerifier.KeyLookup keys =
        name -> {
          lookups.add(name);
          return List.of("p=AAAA");
        };
    new SignatureVerifier(keys, InstantSource.fixed(Instant.EPOCH))
        .isSignedBy(Set.of("example.com"), HeaderFields.parse(message), body);
    return !lookups.isEmpty();
  }

  public static String signedReturnPath() {
    return new ReturnPath(new MessageId(1, 0), 1, 1).sign(KEY);
  }
}
