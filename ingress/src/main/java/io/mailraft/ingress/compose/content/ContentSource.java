package io.mailraft.ingress.compose.content;

import jakarta.activation.DataSource;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** Adapter of part content for Angus Mail. */
public final class ContentSource implements DataSource {
  private final PartContent content;
  private final String type;
  private final boolean normalizeLines;

  /**
   * @param normalizeLines whether all line ends are converted to CRLF
   */
  public ContentSource(PartContent content, String type, boolean normalizeLines) {
    this.content = content;
    this.type = type;
    this.normalizeLines = normalizeLines;
  }

  @Override
  public InputStream getInputStream() throws IOException {
    return normalizeLines ? new CrlfInputStream(content.open()) : content.open();
  }

  @Override
  public OutputStream getOutputStream() {
    throw new UnsupportedOperationException("content is read only");
  }

  @Override
  public String getContentType() {
    return type;
  }

  @Override
  public String getName() {
    return "";
  }
}
