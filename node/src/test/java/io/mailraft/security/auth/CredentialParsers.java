package io.mailraft.security.auth;

import io.mailraft.security.account.ApiKey;
import io.mailraft.security.account.Credentials;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class CredentialParsers {
  private CredentialParsers() {}

  public static Object authorization(String header) {
    return Credentials.ofHeader(header)
        .filter(Credentials::isSound)
        .map(
            given -> given instanceof Credentials.Token token ? ApiKey.parse(token.text()) : given);
  }
}
