package io.mailraft.node.policy;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import io.mailraft.testkit.PluginJar;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.util.Base64;
import org.h2.Driver;
import org.h2.tools.Server;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The examples of plugins with a SQL database, with a real database. */
@InTier(Tier.CLUSTER)
final class SqlExamplesTest {
  private static final String TO = "ada@example.net";
  private static final Path EXAMPLES =
      Path.of(System.getProperty("mailraft.root", "..")).resolve("ops/examples");

  @TempDir private Path directory;

  private void install(String name, String type) throws Exception {
    Path plugin = directory.resolve("plugins").resolve(name);
    PluginJar.build(
        EXAMPLES.resolve(name).resolve("example/" + type + ".java"), plugin.resolve("plugin.jar"));
    Path driver = Path.of(Driver.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    Files.copy(driver, plugin.resolve("driver.jar"));
  }

  private static String hooks(String url) throws Exception {
    String accounts = Files.readString(EXAMPLES.resolve("sql-accounts/cluster.yaml"));
    String limit = Files.readString(EXAMPLES.resolve("tenant-limit/cluster.yaml"));
    return (accounts + limit.replace("hooks:\n  plugins:\n", ""))
        .replace("jdbc:postgresql://db.example.com/shop", url)
        .replace("crypt(?, password)", "HASH('SHA-256', ?)");
  }

  @Test
  void customers_log_in_and_tenants_are_limited() throws Exception {
    install("sql-accounts", "SqlAccounts");
    install("tenant-limit", "TenantLimit");
    Server server =
        Server.createTcpServer("-tcpPort", "0", "-ifNotExists", "-baseDir", directory.toString());
    server.start();
    String url = "jdbc:h2:tcp://127.0.0.1:" + server.getPort() + "/./shop";
    try (Connection database = DriverManager.getConnection(url, "mailraft", "db-password");
        Statement statement = database.createStatement()) {
      statement.execute(
          "CREATE TABLE customers (name VARCHAR, password VARBINARY, domains VARCHAR)");
      statement.execute(
          "INSERT INTO customers VALUES ('ann', HASH('SHA-256', 'secret'), 'a.example, *.a.example')");
      statement.execute(Files.readString(EXAMPLES.resolve("tenant-limit/tenants.sql")));
      statement.execute("UPDATE tenants SET allowed = 2");
      try (TestNode node =
          TestNode.in(directory).smtp("name: first").smtp("name: second").start()) {
        node.setSecret("shop-database", "db-password");
        node.apply(hooks(url));
        Await.until(TIMEOUT, "the plugins", () -> !node.smtp().accepts("without a tenant"));

        assertThat(login(node, "ann", "secret")).isEqualTo(235);
        assertThat(login(node, "ann", "wrong")).isEqualTo(535);
        String[] message = {"Subject: one", "X-Tenant: seven"};
        assertThat(node.smtp().send("ann@example.com", TO, message).code()).isEqualTo(250);
        assertThat(node.smtp("second").send("ann@example.com", TO, message).code()).isEqualTo(250);
        assertThat(node.smtp().send("ann@example.com", TO, message).text())
            .contains("tenant seven");
        Await.until(
            TIMEOUT, "both messages", () -> node.inbox().textsWith("Subject: one").size() == 2);
        assertThat(node.inbox().textsWith("X-Tenant")).isEmpty();
      }
    } finally {
      server.stop();
    }
  }

  private static int login(TestNode node, String name, String password) throws Exception {
    try (SmtpClientSession session = node.smtp().connect()) {
      String login = "\0" + name + "\0" + password;
      return session
          .command(
              "AUTH PLAIN "
                  + Base64.getEncoder().encodeToString(login.getBytes(StandardCharsets.UTF_8)))
          .code();
    }
  }
}
