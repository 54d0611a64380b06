package io.mailraft.policy.hook;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.policy.script.ScriptException;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Trials of scripts without a node. */
class ScriptTrialTest {

  private static String headers(String code, String header) throws ScriptException {
    return ScriptTrial.run(
            "policy",
            "function headers(message) { " + code + " }",
            new ScriptTrial.Sample(
                InetAddress.getLoopbackAddress(),
                "",
                "ann@example.com",
                List.of("ada@example.net"),
                header))
        .decisions()
        .getOrDefault("headers", "");
  }

  @Test
  void a_header_field_selects_the_dkim_key_only_if_the_message_has_it() throws Exception {
    String code = "message.signWith('example.com', message.header('X-Key'));";
    assertThat(headers(code, "X-Key: s2")).isEqualTo("continue, sign with key s2 of example.com");
    assertThat(headers(code, "Subject: Hello")).isEqualTo("continue");
  }
}
