package io.mailraft.ingress.compose;

import jakarta.mail.MessagingException;
import jakarta.mail.internet.MimeBodyPart;
import jakarta.mail.internet.MimeMultipart;
import java.security.SecureRandom;
import java.util.HexFormat;

/** Builder of a multipart. The boundary is random, so that no content can contain it on purpose. */
final class MultipartBuilder extends MimeMultipart {
  private static final SecureRandom RANDOM = new SecureRandom();
  private static final int BOUNDARY_BYTES = 16;

  /**
   * Creates an empty multipart.
   *
   * @param subtype subtype after {@code multipart/}, with parameters
   */
  MultipartBuilder(String subtype) {
    byte[] random = new byte[BOUNDARY_BYTES];
    RANDOM.nextBytes(random);
    contentType =
        "multipart/"
            + subtype
            + ";\r\n\tboundary=\"=_mailraft_"
            + HexFormat.of().formatHex(random)
            + "\"";
  }

  /** Returns the part that contains this multipart. */
  MimeBodyPart part() throws MessagingException {
    MimeBodyPart part = new MimeBodyPart();
    part.setContent(this);
    part.setHeader("Content-Type", getContentType());
    return part;
  }
}
