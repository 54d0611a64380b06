package io.mailraft.policy.rewriting;

import io.mailraft.config.rewriting.FooterRule;
import io.mailraft.config.rewriting.Rewriting;
import io.mailraft.mail.mime.ContentType;
import io.mailraft.plugin.Content;
import io.mailraft.plugin.ContentHook;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.HeaderHook;
import io.mailraft.plugin.HeaderSection;
import io.mailraft.plugin.Message;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.Optional;

/**
 * Hook that adds texts below messages. Messages with a DKIM signature keep their body, because the
 * signature would become invalid. The timeline says why a text has got no footer. Thread-safe.
 */
public final class Footer implements HeaderHook, ContentHook {
  private static final String TYPE = "Content-Type";
  private static final String ENCODING = "Content-Transfer-Encoding";
  private static final String VERSION = "MIME-Version";

  private final List<FooterRule> rules;

  /**
   * @param rewriting settings of the cluster document
   */
  public Footer(Rewriting rewriting) {
    this.rules = List.copyOf(rewriting.footers());
  }

  @Override
  public Decision headers(Message message) {
    obstacle(message)
        .filter(_ -> !matching(message).isEmpty())
        .ifPresent(reason -> note(message, reason));
    return Decision.CONTINUE;
  }

  @Override
  public boolean needsContent(Message message) {
    return obstacle(message).isEmpty() && !matching(message).isEmpty();
  }

  /** Returns why the header section rules out a footer. */
  private static Optional<String> obstacle(Message message) {
    if (!message.headers().values("DKIM-Signature").isEmpty()) {
      return Optional.of("the message has a DKIM signature");
    }
    return type(message).isEmpty() ? Optional.of(FooterWriter.NO_TEXT) : Optional.empty();
  }

  private static void note(Message message, String reason) {
    message.note("footer not added: " + reason);
  }

  private static Optional<ContentType> type(Message message) {
    return FooterWriter.editableType(
        message.headers().values(TYPE).stream().findFirst(),
        message.headers().values("Content-Disposition").stream().findFirst());
  }

  private List<FooterRule> matching(Message message) {
    ConditionCheck check = new ConditionCheck(message);
    return rules.stream().filter(rule -> check.matches(rule.condition())).toList();
  }

  @Override
  public Decision content(Message message, Content content) throws IOException {
    // Other hooks can have changed the message since the first check.
    if (!needsContent(message)) {
      return headers(message);
    }
    FooterText footer = FooterText.of(matching(message));
    ContentType type = type(message).orElseThrow();
    if (FooterWriter.isText(type)) {
      try {
        text(message.headers(), content, type, footer);
      } catch (FooterException e) {
        note(message, String.valueOf(e.getMessage()));
      }
    } else {
      try (InputStream body = content.openBody();
          OutputStream changed = content.replaceBody()) {
        new FooterWriter(new LineInput(body), changed, footer)
            .copy(type)
            .ifPresent(reason -> note(message, reason));
      }
    }
    return Decision.CONTINUE;
  }

  private static void text(
      HeaderSection headers, Content content, ContentType type, FooterText footer)
      throws IOException, FooterException {
    if (content.bodyBytes() > FooterWriter.TEXT_BYTES_MAX) {
      throw new FooterException(FooterWriter.TOO_LONG);
    }
    byte[] body;
    try (InputStream in = content.openBody()) {
      body = in.readAllBytes();
    }
    String encoding = TextPart.encoding(headers.values(ENCODING).stream().findFirst());
    TextPart changed = new TextPart(type, encoding, body).with(footer);
    try (OutputStream out = content.replaceBody()) {
      changed.writeTo(out);
    }
    boolean sameType = changed.type().equals(type);
    boolean sameEncoding = changed.encoding().equals(encoding);
    if (!sameType) {
      headers.set(TYPE, changed.type().toString());
    }
    if (!sameEncoding) {
      headers.set(ENCODING, changed.encoding());
    }
    if ((!sameType || !sameEncoding) && headers.values(VERSION).isEmpty()) {
      headers.set(VERSION, "1.0");
    }
    headers.remove("Content-MD5");
    headers.remove("Content-Length");
  }
}
