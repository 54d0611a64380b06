package io.mailraft.mail.dkim;

/**
 * Decision about the DKIM signatures of a message, made when the message was accepted (I12).
 *
 * @param domain domain of the From field; of the envelope sender without that field, or for a
 *     foreign one; can be empty
 * @param domainId id of the domain of the cluster that covered this name; empty if none did
 * @param ambiguous whether the From field also has another domain, or an invalid one
 * @param forwarded whether the message was forwarded mail (SRS)
 * @param foreignFrom whether a mailing list has sent the message with the From address of another
 *     domain
 * @param returnPathDomain the sender's own domain for return paths; empty if it has none
 * @param reason why the message is never signed; empty if it may be
 */
public record SigningPermission(
    Right right,
    String domain,
    String domainId,
    boolean ambiguous,
    boolean forwarded,
    boolean foreignFrom,
    String returnPathDomain,
    String reason) {
  /** Permission of a message without a stored decision. */
  public static final SigningPermission NONE =
      new SigningPermission(
          Right.NEVER, "", "", false, false, false, "", "no permission is stored with the message");

  /** Right of a sender to the keys of a domain. */
  public enum Right {
    /** The message gets no signature at all. */
    NEVER,
    /** No right. Keys of hooks and of the provider can sign. */
    NONE,
    /** The account owns the domain. */
    OWNER,
    /** A hook has returned the domain with the login. */
    GRANTED,
    /** The account can use all domains. */
    ANY_DOMAIN,
    /** The client has no account, and its listener trusts it. */
    TRUSTED;

    /**
     * Returns whether the right concerns this domain in particular, so that it also covers
     * forwarded mail.
     */
    public boolean namesDomain() {
      return this == OWNER || this == GRANTED;
    }
  }
}
