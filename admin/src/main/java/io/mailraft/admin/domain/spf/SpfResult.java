package io.mailraft.admin.domain.spf;

/** Results of an SPF evaluation (RFC 7208 2.6). */
public enum SpfResult {
  /** The domain has no SPF record. */
  NONE,
  /** The domain does not say whether the address may send its mail. */
  NEUTRAL,
  /** The address may send mail of the domain. */
  PASS,
  /** The address must not send mail of the domain. */
  FAIL,
  /** The address probably must not send mail of the domain. */
  SOFTFAIL,
  /** A DNS lookup failed. */
  TEMPERROR,
  /** A record is invalid, or its evaluation exceeds a limit. */
  PERMERROR
}
