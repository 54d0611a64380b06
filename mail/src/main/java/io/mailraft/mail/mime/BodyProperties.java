package io.mailraft.mail.mime;

/**
 * Properties of the body of a stored message, which are determined while it is received.
 *
 * @param hash SHA-256 of the body in relaxed canonical form (RFC 6376 3.4.4), in base64
 * @param eightBit whether the body has 8-bit characters
 * @param longLines whether the body has lines of more than 998 octets
 */
public record BodyProperties(String hash, boolean eightBit, boolean longLines) {
  /** Properties of an empty body. */
  public static final BodyProperties EMPTY =
      new BodyProperties("47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=", false, false);
}
