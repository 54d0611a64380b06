package io.mailraft.policy.rewriting;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Calls the former and the present writer of footers. */
public final class FormerFooters {
  private static final FooterText FOOTER = new FooterText("B\u00fcro", "<p>B\u00fcro</p>");
  private static final Optional<String> TYPE = Optional.of("multipart/alternative; boundary=b");

  private FormerFooters() {}

  public static List<String> both(byte[] body) throws IOException {
    ByteArrayOutputStream former = new ByteArrayOutputStream();
    ByteArrayOutputStream present = new ByteArrayOutputStream();
    new FormerFooterWriter(new LineInput(new ByteArrayInputStream(body)), former, FOOTER)
        .copy(FormerFooterWriter.type(TYPE).orElseThrow());
    new FooterWriter(new LineInput(new ByteArrayInputStream(body)), present, FOOTER)
        .copy(FooterWriter.type(TYPE).orElseThrow());
    return List.of(former.toString(ISO_8859_1), present.toString(ISO_8859_1));
  }
}
