package io.mailraft.ops;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Secrets that an operator types on a terminal, which the program {@code script} provides. */
final class TypedSecretsTest {
  @TempDir private Path directory;

  @ParameterizedTest
  @Needs(Prerequisite.SCRIPT)
  @ValueSource(strings = {"account add shop", "secret set relay", "backup --ask-passphrase a"})
  void a_secret_that_loses_characters_in_the_locale_is_refused(String command) throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String line =
          ShellCommand.of(
              "%s -XX:TieredStopAtLevel=1 %s " + command + " --timeout 1s --server %s",
              Path.of(System.getProperty("java.home"), "bin", "java"),
              Main.class.getName(),
              "127.0.0.1:" + silent.getLocalPort());
      ProcessBuilder builder =
          new ProcessBuilder("script", "--quiet", "--return", "--command", line, "/dev/null")
              .directory(directory.toFile())
              .redirectErrorStream(true);
      builder.environment().put("LC_ALL", "C");
      builder.environment().put("HOME", directory.toString());
      builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
      Process process = builder.start();
      try (OutputStream keyboard = process.getOutputStream()) {
        keyboard.write("geheimes Pa\u00dfwort\n".repeat(2).getBytes(UTF_8));
        keyboard.flush();
        assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
            .contains("invalid in the locale");
        assertThat(process.waitFor()).isEqualTo(2);
      } finally {
        process.destroy();
      }
    }
  }
}
