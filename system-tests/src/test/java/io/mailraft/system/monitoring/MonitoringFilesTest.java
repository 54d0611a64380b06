package io.mailraft.system.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks of the alert rules and the dashboard with Prometheus' own tool. */
@Needs(Prerequisite.PROMTOOL)
class MonitoringFilesTest {
  private static final Path DIRECTORY = Path.of("..", "ops", "monitoring");

  private static void promtool(Path output, String... arguments) throws Exception {
    List<String> command = new ArrayList<>(List.of("promtool"));
    command.addAll(List.of(arguments));
    Process process =
        new ProcessBuilder(command)
            .directory(DIRECTORY.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
    assertThat(process.exitValue()).as(Files.readString(output)).isZero();
  }

  @Test
  void alert_rules_are_valid_and_raise_the_expected_alerts(@TempDir Path temporary)
      throws Exception {
    promtool(temporary.resolve("output"), "check", "rules", "alerts.yml");
    promtool(temporary.resolve("output"), "test", "rules", "alerts-test.yml");
  }

  @Test
  void each_alert_has_a_test_and_says_what_to_do() throws Exception {
    String rules = Files.readString(DIRECTORY.resolve("alerts.yml"));
    String tests = Files.readString(DIRECTORY.resolve("alerts-test.yml"));
    List<String> alerts = List.of(rules.split("- alert: "));
    assertThat(alerts).hasSizeGreaterThan(10);
    for (String alert : alerts.subList(1, alerts.size())) {
      assertThat(tests).contains('"' + alert.lines().findFirst().orElseThrow() + '"');
      assertThat(alert).contains("severity:", "summary:", "description:", "remedy:");
    }
  }

  @Test
  void the_queries_of_the_dashboard_are_valid(@TempDir Path temporary) throws Exception {
    JsonObject dashboard =
        JsonParser.parseString(Files.readString(DIRECTORY.resolve("grafana-dashboard.json")))
            .getAsJsonObject();
    StringBuilder rules = new StringBuilder("groups:\n- name: dashboard\n  rules:\n");
    int queries = 0;
    for (JsonElement panel : dashboard.getAsJsonArray("panels")) {
      for (JsonElement target : panel.getAsJsonObject().getAsJsonArray("targets")) {
        String query =
            target
                .getAsJsonObject()
                .get("expr")
                .getAsString()
                .replace("$zone", ".*")
                .replace("$__rate_interval", "1m");
        rules.append("  - record: query").append(queries++).append("\n    expr: '");
        rules.append(query.replace("'", "''")).append("'\n");
      }
    }
    assertThat(queries).isGreaterThan(20);
    Path file = Files.writeString(temporary.resolve("queries.yml"), rules);
    promtool(temporary.resolve("output"), "check", "rules", file.toString());
  }
}
