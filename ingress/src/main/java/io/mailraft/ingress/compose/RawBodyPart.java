package io.mailraft.ingress.compose;

import io.mailraft.ingress.compose.content.CrlfInputStream;
import io.mailraft.ingress.compose.content.PartContent;
import jakarta.mail.internet.MimeBodyPart;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** MIME part that the client has composed itself, with its own header section. */
final class RawBodyPart extends MimeBodyPart {
  private final PartContent source;

  RawBodyPart(PartContent source) {
    this.source = source;
  }

  @Override
  public void writeTo(OutputStream out) throws IOException {
    try (InputStream lines = new CrlfInputStream(source.open())) {
      lines.transferTo(out);
    }
  }
}
