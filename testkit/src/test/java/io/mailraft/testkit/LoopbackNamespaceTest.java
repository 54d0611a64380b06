package io.mailraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SmtpSink;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import java.util.List;
import org.junit.jupiter.api.Test;

@Needs({Prerequisite.NETWORK_NAMESPACES, Prerequisite.PYTHON})
class LoopbackNamespaceTest {
  private static final String PROBE =
      """
      import errno, socket, sys
      print(socket.create_connection(('127.0.0.1', int(sys.argv[1]))).recv(3).decode())
      for address in ('127.0.0.1', int(sys.argv[2])), ('192.0.2.1', 443):
          print(errno.errorcode.get(socket.socket().connect_ex(address)))
      """;

  @Test
  void a_program_reaches_only_the_selected_port() throws Exception {
    try (SmtpSink selected = SmtpSink.start(SmtpSink.Options.of(_ -> {}));
        SmtpSink other = SmtpSink.start(SmtpSink.Options.of(_ -> {}));
        LoopbackNamespace namespace =
            LoopbackNamespace.create(List.of(selected.port()), List.of())) {
      Process probe =
          namespace
              .command(
                  "python3",
                  "-c",
                  PROBE,
                  String.valueOf(selected.port()),
                  String.valueOf(other.port()))
              .redirectErrorStream(true)
              .start();

      assertThat(probe.inputReader().readAllLines())
          .containsExactly("220", "ECONNREFUSED", "ENETUNREACH");
    }
  }
}
