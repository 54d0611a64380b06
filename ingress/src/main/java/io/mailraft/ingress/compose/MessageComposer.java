package io.mailraft.ingress.compose;

import io.mailraft.runtime.task.Turn;
import jakarta.mail.MessagingException;
import jakarta.mail.internet.MimeBodyPart;
import jakarta.mail.util.StreamProvider;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.eclipse.angus.mail.util.MailStreamProvider;

/**
 * Composer of the MIME parts of a message, in the same structure as Nodemailer.
 *
 * <pre>
 * multipart/mixed            if there are attachments in addition to text, or several attachments
 *   multipart/alternative    if there are several versions of the text
 *     text/plain ...
 *     multipart/related      if attachments have a cid and there is an HTML version
 *       text/html
 *       images ...
 *   attachments ...
 * </pre>
 */
final class MessageComposer {
  private static final String CALENDAR_FILE = "invite.ics";

  static {
    // Without this property, Jakarta Mail searches all jars for its implementation whenever it
    // creates a part. That took a third of the CPU time of an HTTP submission.
    String choice = StreamProvider.class.getName();
    if (System.getProperty(choice) == null) {
      System.setProperty(choice, MailStreamProvider.class.getName());
    }
  }

  private final MessageDraft draft;
  private final Turn turn = new Turn();
  private final List<BodyPartBuilder> alternatives = new ArrayList<>();
  private final List<BodyPartBuilder> attachments = new ArrayList<>();
  private final List<BodyPartBuilder> related = new ArrayList<>();
  private Optional<BodyPartBuilder> html = Optional.empty();

  MessageComposer(MessageDraft draft) {
    this.draft = draft;
  }

  /**
   * Checks the parts without writing them.
   *
   * @throws io.mailraft.mail.InputException if a part is invalid
   */
  void check() throws IOException {
    collectParts();
    for (List<BodyPartBuilder> parts : List.of(alternatives, attachments, related)) {
      for (BodyPartBuilder bodyPartBuilder : parts) {
        bodyPartBuilder.check();
      }
    }
  }

  /** Writes the header fields of the outermost part, an empty line, and the content. */
  void writeTo(OutputStream out) throws IOException {
    collectParts();
    try {
      root().writeTo(out);
    } catch (MessagingException e) {
      throw new IOException("cannot write the message", e);
    }
  }

  private void collectParts() throws IOException {
    alternatives.clear();
    attachments.clear();
    related.clear();
    html = Optional.empty();
    String encoding = draft.transferEncoding;
    draft.text.ifPresent(part -> text(part, "text/plain; charset=utf-8"));
    draft.watchHtml.ifPresent(part -> text(part, "text/watch-html; charset=utf-8"));
    draft.amp.ifPresent(part -> text(part, "text/x-amp-html; charset=utf-8"));
    draft.html.ifPresent(part -> text(part, "text/html; charset=utf-8"));
    if (draft.calendar.isPresent()) {
      PartSpec part = draft.calendar.get();
      // The builder of the part refuses a method that contradicts the content.
      String method =
          part.method.isEmpty()
              ? CalendarMethod.read(part.content.open()).orElse("PUBLISH")
              : part.method;
      text(part, "text/calendar; charset=utf-8; method=" + method);
    }
    for (PartSpec part : draft.alternatives) {
      alternatives.add(BodyPartBuilder.alternative(part, encoding));
    }
    for (BodyPartBuilder bodyPartBuilder : alternatives) {
      html = bodyPartBuilder.isHtml() ? Optional.of(bodyPartBuilder) : html;
    }
    for (int i = 0; i < draft.attachments.size(); i++) {
      PartSpec part = draft.attachments.get(i);
      BodyPartBuilder bodyPartBuilder = BodyPartBuilder.attachment(part, i + 1);
      (html.isPresent() && !part.cid.isEmpty() ? related : attachments).add(bodyPartBuilder);
    }
    if (draft.calendar.isPresent()) {
      attachments.add(BodyPartBuilder.calendarFile(draft.calendar.get(), CALENDAR_FILE));
    }
  }

  private void text(PartSpec part, String type) {
    alternatives.add(BodyPartBuilder.text(part, type, draft.transferEncoding));
  }

  private MimeBodyPart root() throws IOException, MessagingException {
    boolean mixed =
        attachments.size() > 1
            || (!alternatives.isEmpty() && !attachments.isEmpty())
            // The header of a raw part must not become part of the message's own header.
            || Stream.concat(alternatives.stream(), attachments.stream())
                .anyMatch(BodyPartBuilder::isRaw);
    if (!mixed) {
      return alternatives.isEmpty() && !attachments.isEmpty()
          ? attachments.getFirst().part(turn)
          : textPart();
    }
    MultipartBuilder multipartBuilder = new MultipartBuilder("mixed");
    if (!alternatives.isEmpty()) {
      multipartBuilder.addBodyPart(textPart());
    }
    for (BodyPartBuilder bodyPartBuilder : attachments) {
      multipartBuilder.addBodyPart(bodyPartBuilder.part(turn));
    }
    return multipartBuilder.part();
  }

  /** Returns the text of the message: one version, or several as alternatives. */
  private MimeBodyPart textPart() throws IOException, MessagingException {
    if (alternatives.isEmpty()) {
      return BodyPartBuilder.text(new PartSpec("text"), "text/plain", "").part(turn);
    }
    if (alternatives.size() == 1) {
      return withRelated(alternatives.getFirst());
    }
    MultipartBuilder multipartBuilder = new MultipartBuilder("alternative");
    for (BodyPartBuilder bodyPartBuilder : alternatives) {
      multipartBuilder.addBodyPart(withRelated(bodyPartBuilder));
    }
    return multipartBuilder.part();
  }

  private MimeBodyPart withRelated(BodyPartBuilder bodyPartBuilder)
      throws IOException, MessagingException {
    if (related.isEmpty() || html.isEmpty() || bodyPartBuilder != html.get()) {
      return bodyPartBuilder.part(turn);
    }
    MultipartBuilder multipartBuilder = new MultipartBuilder("related; type=\"text/html\"");
    multipartBuilder.addBodyPart(bodyPartBuilder.part(turn));
    for (BodyPartBuilder image : related) {
      multipartBuilder.addBodyPart(image.part(turn));
    }
    return multipartBuilder.part();
  }
}
