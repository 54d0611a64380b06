package io.mailraft.policy.rewriting;

import io.mailraft.config.rewriting.CopyRule;
import io.mailraft.config.rewriting.FooterRule;
import io.mailraft.config.rewriting.Rewriting;
import io.mailraft.config.value.AsciiCase;
import io.mailraft.mail.mime.ContentType;
import io.mailraft.plugin.Content;
import io.mailraft.plugin.ContentHook;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.HeaderSection;
import io.mailraft.plugin.Message;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Hook that adds texts below messages. Messages with a DKIM signature keep their body, because the
 * signature would become invalid. Thread-safe.
 */
public final class Footer implements ContentHook {
  private static final String TYPE = "Content-Type";
  private static final String ENCODING = "Content-Transfer-Encoding";
  private static final String VERSION = "MIME-Version";

  private final List<FooterRule> rules;
  private final Set<String> copies;

  /**
   * @param rewriting settings of the cluster document
   */
  public Footer(Rewriting rewriting) {
    this.rules = List.copyOf(rewriting.footers());
    this.copies =
        rewriting.copies().stream()
            .map(CopyRule::to)
            .flatMap(List::stream)
            .map(AsciiCase::lower)
            .collect(Collectors.toSet());
  }

  @Override
  public boolean needsContent(Message message) {
    return message.headers().values("DKIM-Signature").isEmpty()
        && type(message).filter(FooterWriter::isEditable).isPresent()
        && !matching(message).isEmpty();
  }

  private static Optional<ContentType> type(Message message) {
    return FooterWriter.type(message.headers().values(TYPE).stream().findFirst());
  }

  private List<FooterRule> matching(Message message) {
    // An archive that gets a copy does not make a message external.
    List<String> recipients = ConditionCheck.without(message.recipients(), copies);
    ConditionCheck check = new ConditionCheck(message, recipients);
    return rules.stream().filter(rule -> check.matches(rule.condition())).toList();
  }

  @Override
  public Decision content(Message message, Content content) throws IOException {
    // Other hooks can have changed the message since the first check.
    if (needsContent(message)) {
      FooterText footer = FooterText.of(matching(message));
      ContentType type = type(message).orElseThrow();
      if (FooterWriter.isText(type)) {
        text(message.headers(), content, type, footer);
      } else {
        try (InputStream body = content.openBody();
            OutputStream changed = content.replaceBody()) {
          new FooterWriter(new LineInput(body), changed, footer).copy(type);
        }
      }
    }
    return Decision.CONTINUE;
  }

  private static void text(
      HeaderSection headers, Content content, ContentType type, FooterText footer)
      throws IOException {
    if (content.bodyBytes() > FooterWriter.TEXT_BYTES_MAX) {
      return;
    }
    byte[] body;
    try (InputStream in = content.openBody()) {
      body = in.readAllBytes();
    }
    String encoding = TextPart.encoding(headers.values(ENCODING).stream().findFirst());
    Optional<TextPart> changed = new TextPart(type, encoding, body).with(footer);
    if (changed.isEmpty()) {
      return;
    }
    try (OutputStream out = content.replaceBody()) {
      changed.get().writeTo(out);
    }
    boolean sameType = changed.get().type().equals(type);
    boolean sameEncoding = changed.get().encoding().equals(encoding);
    if (!sameType) {
      headers.set(TYPE, changed.get().type().toString());
    }
    if (!sameEncoding) {
      headers.set(ENCODING, changed.get().encoding());
    }
    if ((!sameType || !sameEncoding) && headers.values(VERSION).isEmpty()) {
      headers.set(VERSION, "1.0");
    }
    headers.remove("Content-MD5");
    headers.remove("Content-Length");
  }
}
