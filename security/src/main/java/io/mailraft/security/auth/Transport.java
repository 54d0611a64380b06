package io.mailraft.security.auth;

/** Protocol of a login. Hooks get the names of these constants. */
public enum Transport {
  SMTP,
  HTTP
}
