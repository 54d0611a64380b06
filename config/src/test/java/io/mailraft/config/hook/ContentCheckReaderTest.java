package io.mailraft.config.hook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.hook.CheckResult.Kind;
import io.mailraft.config.hook.HookLimits.OnError;
import io.mailraft.config.problem.ConfigException;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ContentCheckReaderTest {
  private static final String RSPAMD = "rspamd: 'http://127.0.0.1:11333'";

  private static ContentCheck check(String keys) throws ConfigException {
    String yaml = "zones: { bulk: {} }\nhooks:\n  checks:\n    spam: { " + keys + " }\n";
    return ClusterDocumentYaml.parse(yaml, "x.yaml").hooks().checks().getFirst();
  }

  private static void assertRefused(String keys, String problem) {
    assertThatThrownBy(() -> check(keys))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining(problem);
  }

  @Test
  void a_check_needs_only_the_address_of_one_program() throws Exception {
    assertThat(check("milter: '127.0.0.1:8891'").limits())
        .isEqualTo(new HookLimits(Duration.ofSeconds(30), 20, OnError.DEFER));
    assertThat(check(RSPAMD).dryRun()).isFalse();
    assertRefused("dryRun: true", "x.yaml:4: hooks.checks.spam.rspamd: a check needs either");
    assertRefused(RSPAMD + ", milter: '127.0.0.1:8891'", "spam.milter: a check needs either");
  }

  @Test
  void addresses_of_milters_can_have_the_form_of_postfix() {
    assertThat(MilterAddress.parse("inet:localhost:8891")).hasToString("localhost:8891");
    assertThat(MilterAddress.parse("unix:/run/milter.sock")).hasToString("unix:/run/milter.sock");
    assertRefused("milter: 'unix:milter.sock'", "expected an absolute path");
    assertRefused("milter: '127.0.0.1:0'", "the port cannot be 0");
    assertRefused("milter: 8891", "'8891' is not host:port");
  }

  @Test
  void actions_have_the_names_of_the_program() throws Exception {
    assertThat(
            check(RSPAMD + ", actions: { add_header: zone bulk, reject: 'header X-Spam: a: b' }")
                .actions())
        .isEqualTo(
            Map.of(
                "add header",
                new CheckResult(Kind.ZONE, "bulk", "", ""),
                "reject",
                CheckResult.header("X-Spam", "a: b")));
    assertRefused(RSPAMD + ", actions: { reject: drop }", "'drop' is not one of accept, refuse");
    assertRefused(RSPAMD + ", actions: { reject: zone a }", "'a' is not a zone of this document");
    assertRefused(
        "milter: '127.0.0.1:1', actions: { spam: hold }",
        "actions.spam: is no action of milters; expected accept, reject, tempfail");
  }

  @Test
  void headers_of_rspamd_cannot_replace_those_of_mailraft() throws Exception {
    assertThat(check(RSPAMD + ", headers: { Settings-ID: outbound }").scanner())
        .isInstanceOfSatisfying(
            ContentCheck.Rspamd.class,
            rspamd -> assertThat(rspamd.headers()).isEqualTo(Map.of("Settings-ID", "outbound")));
    assertRefused(RSPAMD + ", headers: { User: ann }", "headers.User: is set by Mailraft");
    assertRefused("milter: '127.0.0.1:1', headers: { A: b }", "can only be used with rspamd");
  }
}
