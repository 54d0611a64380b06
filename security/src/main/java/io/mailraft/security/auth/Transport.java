package io.mailraft.security.auth;

/** Protocol of a login. The hook {@code access.auth} gets the names of these constants. */
public enum Transport {
  SMTP,
  HTTP
}
