package io.mailraft.mail.dkim;

/**
 * Decision about the DKIM signatures of a message, made when the message was accepted (I12).
 *
 * @param domain domain of the From field, or else of the sender; empty if there is none
 * @param reservedParent closest parent of the domain that is reserved for other accounts; empty if
 *     there is none
 * @param ambiguous whether the From field also has another domain, or an invalid one
 * @param reason why the keys of the domain must not sign; empty if they may
 */
public record SigningPermission(
    Scope scope, String domain, String reservedParent, boolean ambiguous, String reason) {
  /** Permission of a message without a stored decision. */
  public static final SigningPermission NONE =
      new SigningPermission(Scope.NEVER, "", "", false, "no permission is stored with the message");

  /** Keys that may sign. Each value includes those before it. */
  public enum Scope {
    NEVER,
    /** Keys that are not aligned with the domain, because the message is forwarded mail. */
    FORWARDED,
    /** Keys that hooks select, and the provider's key if it is not aligned with the domain. */
    OTHER_DOMAINS,
    /** Keys of the domain, unless a later zone or document makes it forwarded mail. */
    UNLESS_FORWARDED,
    /** Keys of the domain also for forwarded mail, because the account names the domain. */
    ALWAYS
  }
}
