package io.mailraft.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.mailraft.config.problem.ConfigException;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Refusals of access settings, each with its exact line and message. */
final class AccessRefusalTest {

  private static final String NO_CALL = " is not an HTTP URL, like https://example.com/mail-policy";

  private static String hook(String keys) {
    return "hooks: {http: {a: {format: zonemta, events: [auth], " + keys + "}}}";
  }

  static Stream<Arguments> refusals() {
    return Stream.of(
        Arguments.of(
            "access: {user: x}",
            "f:1: access.user: unknown key; known here: usersFile, loginCacheTime,"
                + " failuresPerAddress, failuresPerAccount, failuresWithin, maxPasswordChecks"),
        Arguments.of(
            "access: {usersFile: \"\"}", "f:1: access.usersFile: is empty; expected a path"),
        Arguments.of(
            hook("timeout: 1s"), "f:1: hooks.http.a.url: missing; give the URL of the application"),
        Arguments.of(
            hook("url: \"ftp://a.example/\""),
            "f:1: hooks.http.a.url: 'ftp://a.example/'" + NO_CALL),
        Arguments.of(
            hook("url: \"http://u:p@a.example/\""),
            "f:1: hooks.http.a.url: 'http://<hidden>@a.example/'" + NO_CALL),
        Arguments.of(hook("url: \"not one\""), "f:1: hooks.http.a.url: 'not one'" + NO_CALL),
        Arguments.of(
            hook("url: \"http://a.example\", timeout: 31s"),
            "f:1: hooks.http.a.timeout: 31s is not in 10ms to 30s"),
        Arguments.of(
            "hooks: {checks: {a: {rspamd: \"http://a.example\", timeout: 31s}}}",
            "f:1: hooks.checks.a.timeout: 31s is not in 1s to 30s"),
        // A hook can be removed from the document at any time, so it never protects a listener.
        Arguments.of(
            hook("url: \"http://a.example\"") + "\nsmtp: {listen: \"0.0.0.0:25\"}",
            "f:2: smtp.listen: 0.0.0.0:25 is beyond loopback and would serve everyone; set allow to"
                + " the client networks, like allow: [192.0.2.0/24], or require accounts:"
                + " auth: { required: true }"),
        Arguments.of(
            "access: {loginCacheTime: 0s}", "f:1: access.loginCacheTime: 0s is not in 1s to 1h"),
        Arguments.of(
            "access: {failuresPerAddress: 0}",
            "f:1: access.failuresPerAddress: 0 is not in 1 to 1000000"),
        Arguments.of(
            "access: {failuresPerAccount: 0}",
            "f:1: access.failuresPerAccount: 0 is not in 1 to 1000000"),
        Arguments.of(
            "access: {failuresWithin: 2d}", "f:1: access.failuresWithin: 2d is not in 1s to 1d"),
        Arguments.of(
            "access: {maxPasswordChecks: 65}",
            "f:1: access.maxPasswordChecks: 65 is not in 1 to 64"),
        Arguments.of(
            "http: {anonymous: [send, admin]}",
            "f:1: http.anonymous: admin is only for accounts; \"mailraft account add --role admin"
                + " NAME\" creates one"),
        Arguments.of(
            "smtp: {auth: {demanded: true}}",
            "f:1: smtp.auth.demanded: unknown key; known here: required, allowPlaintext, anyDomain"),
        Arguments.of(
            "access: {usersFile: u}\nsmtp: {listen: \"0.0.0.0:587\"}",
            "f:2: smtp.listen: 0.0.0.0:587 requires passwords, which need TLS beyond loopback; set tls with certificate and key, or auth: { allowPlaintext: true }"),
        Arguments.of(
            "access: {usersFile: u}\nhttp: {listen: \"0.0.0.0:80\"}",
            "f:2: http.listen: 0.0.0.0:80 requires passwords, which need TLS beyond loopback; set tls with certificate and key, or auth: { allowPlaintext: true }"),
        Arguments.of(
            "access: {usersFile: u}\nhttp: {listen: \"0.0.0.0:80\", auth: {required: false}}",
            "f:2: http.listen: 0.0.0.0:80 is beyond loopback and would serve everyone; set allow to"
                + " the client networks, like allow: [192.0.2.0/24], or require accounts:"
                + " auth: { required: true }"),
        Arguments.of(
            "smtp: {tls: {implicit: true}}",
            "f:1: smtp.tls.certificate: missing; tls needs certificate and key, or acme: true\n"
                + "f:1: smtp.tls.key: missing; tls needs certificate and key, or acme: true"),
        Arguments.of(
            "http: {tls: {certificate: /nowhere/a, key: /nowhere/b}}",
            "f:1: http.tls.certificate: there is no file '/nowhere/a'; expected a PEM file\n"
                + "f:1: http.tls.key: there is no file '/nowhere/b'; expected a PEM file"),
        Arguments.of(
            "http: {tls: {certificate: a.crt, key: /nowhere/b}}",
            "f:1: http.tls.certificate: there is no file 'a.crt' below "
                + Path.of("").toAbsolutePath()
                + "; expected a PEM file\n"
                + "f:1: http.tls.key: there is no file '/nowhere/b'; expected a PEM file"),
        Arguments.of(
            "http: {tls: {certificate: /dev/null, key: /dev/null, implicit: true}}",
            """
            f:1: http.tls.certificate: '/dev/null' cannot be read; expected a PEM file that this user can read
            f:1: http.tls.key: '/dev/null' cannot be read; expected a PEM file that this user can read
            f:1: http.tls.implicit: unknown key; known here: acme, certificate, key\
            """));
  }

  @ParameterizedTest
  @MethodSource("refusals")
  void a_file_that_lets_in_the_wrong_ones_is_refused(String yaml, String message) {
    ConfigException refused =
        catchThrowableOfType(ConfigException.class, () -> ConfigLoader.parse(yaml, "f"));
    assertThat(refused).isNotNull();
    assertThat(refused).hasMessage(message);
  }
}
