package io.mailraft.ops.migration;

import static io.mailraft.ops.migration.ImportRig.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mailraft.api.AdminTokenFiles;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.SecretsGrpc;
import io.mailraft.api.admin.SetAccountRequest;
import io.mailraft.api.admin.SetSecretRequest;
import io.mailraft.api.client.AdminClient;
import io.mailraft.config.ConfigLoader;
import io.mailraft.config.ConfigSources;
import io.mailraft.config.LoadedConfig;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import io.mailraft.node.Node;
import io.mailraft.node.log.LoggingSetup;
import io.mailraft.ops.migration.ImportedSettings.Omission;
import io.mailraft.ops.migration.PostfixCases.Case;
import io.mailraft.ops.migration.PostfixCases.Probe;
import io.mailraft.testkit.ExternalAddress;
import io.mailraft.testkit.FatalErrors;
import io.mailraft.testkit.PostfixProcess;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Postfix runs with the settings of a case. Then a node runs with the imported settings on the same
 * ports, and must treat the same mail alike.
 */
@InTier(Tier.ZONES)
@Needs({Prerequisite.ROOT, Prerequisite.POSTFIX, Prerequisite.POSTFIX_TABLES, Prerequisite.SASL})
final class PostfixConversionsTest {
  private static final Pattern STATE = Pattern.compile("\"state\":\"(\\w+)\"");
  private static final Pattern INDEXED = Pattern.compile("\\b(hash|btree|lmdb|cdb):[^\\s,]+");

  @TempDir private Path shared;
  @TempDir private Path theirs;
  @TempDir private Path ours;

  /** {@code -Dmailraft.case=EXPRESSION} selects cases by their names. */
  private static List<Case> cases() {
    return PostfixCases.ALL.stream()
        .filter(each -> each.name().matches(System.getProperty("mailraft.case", ".*")))
        .toList();
  }

  @ParameterizedTest
  @MethodSource("cases")
  void a_node_with_the_imported_settings_behaves_like_postfix(Case each) throws Exception {
    try (ImportRig rig = new ImportRig(shared)) {
      UnaryOperator<String> names = rig.names(theirs);
      List<String> verdicts = new ArrayList<>();
      List<String> differences = new ArrayList<>();
      int port;
      try (PostfixProcess postfix = startPostfix(each, names, rig.nameServer())) {
        port = postfix.port();
        for (Probe probe : each.probes()) {
          Supplier<String> result = rig.send(names.apply(probe.mail()), port, postfix::outcomes);
          verdicts.add(await(probe, result, text -> text.contains(probe.expected())));
          if (!verdicts.getLast().contains(probe.expected())) {
            differences.add(
                "%s%nPostfix:  %s%n%s".formatted(probe, verdicts.getLast(), postfix.log()));
          }
        }
      }
      PostfixImport reader = new PostfixImport(theirs);
      ImportedSettings imported = reader.run();
      assertThat(imported.errors()).isEmpty();
      assertThat(imported.omissions()).noneMatch(Omission::restricts);
      each.probes().stream()
          .flatMap(probe -> probe.judges().stream())
          .forEach(entry -> assertThat(reader.conversions()).contains(entry));
      LoadedConfig loaded = load(imported, rig.nameServer());
      int http = loaded.config().http().listen().port();
      try (FatalErrors errors = new FatalErrors();
          Node node =
              new Node(
                  loaded,
                  Optional.empty(),
                  ours,
                  InstantSource.system(),
                  LoggingSetup.apply(loaded.config().log()),
                  errors)) {
        node.start();
        doTasks(imported, loaded);
        for (Probe probe : each.probes()) {
          String verdict = verdicts.removeFirst();
          Supplier<String> result =
              rig.send(names.apply(probe.mail()), port, id -> outcomes(http, id));
          String actual = await(probe, result, verdict::equals);
          if (!actual.equals(verdict)) {
            differences.add("%s%nPostfix:  %s%nMailraft: %s%n".formatted(probe, verdict, actual));
          }
        }
        assertThat(differences).as(imported.nodeYaml() + imported.clusterYaml()).isEmpty();
      }
    }
  }

  /** Returns the result as soon as it is the expected one, or else the last one. */
  private static String await(Probe probe, Supplier<String> result, Predicate<String> isExpected)
      throws InterruptedException {
    try {
      // Except for notices, the first attempt is over, and only copies can follow.
      Duration timeout = probe.expected().startsWith("notice") ? TIMEOUT : TIMEOUT.dividedBy(3);
      Await.until(timeout, "the result", () -> isExpected.test(result.get()));
    } catch (TimeoutException _) {
      // The caller reports the difference.
    }
    return result.get();
  }

  private PostfixProcess startPostfix(Case each, UnaryOperator<String> names, String nameServer)
      throws Exception {
    for (String line : each.lines("file ")) {
      String[] parts = names.apply(line).split(": ", 2);
      Files.writeString(
          theirs.resolve(parts[0]),
          parts[1] + "\n",
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
    }
    String settings =
        names.apply(
            each.text()
                .lines()
                .filter(line -> !line.matches("(\\? |file |master: ).*"))
                .collect(Collectors.joining("\n", "", "\n")));
    // Old enough that postmap does not wait for further changes.
    Files.setLastModifiedTime(Files.createFile(shared.resolve("main.cf")), FileTime.fromMillis(0));
    for (String table : INDEXED.matcher(settings).results().map(found -> found.group()).toList()) {
      PostfixImportTest.run("/usr/sbin/postmap", "-c", shared.toString(), table);
    }
    String services = names.apply(String.join("\n", each.lines("master: ")) + "\n");
    return new PostfixProcess(theirs, settings, services, nameServer);
  }

  private LoadedConfig load(ImportedSettings imported, String nameServer) throws Exception {
    List<Integer> ports = FreePorts.free(3);
    Files.writeString(
        Files.createDirectory(ours.resolve("conf.d")).resolve("imported.yaml"),
        imported.nodeYaml() + imported.clusterYaml());
    if (imported.tasks().stream().anyMatch(task -> task.contains("node.addresses"))) {
      Files.writeString(
          ours.resolve("conf.d/tasks.yaml"),
          "node: { addresses: [127.0.0.7, 127.0.0.1, %s] }\n"
              .formatted(ExternalAddress.find().orElseThrow().getHostAddress()));
    }
    Path file =
        Files.writeString(
            ours.resolve("mailraft.yaml"),
            """
            node: { dataDir: "%s" }
            cluster: { peers: { n1: "127.0.0.1:%d" } }
            admin: { listen: "127.0.0.1:%d" }
            http: { listen: "127.0.0.1:%d" }
            dns: { servers: ["%s"] }
            """
                .formatted(
                    ours.resolve("data"), ports.get(0), ports.get(1), ports.get(2), nameServer));
    return ConfigLoader.load(new ConfigSources(Optional.of(file), Map.of()));
  }

  /** Creates the account and the secrets, as an operator would. */
  private static void doTasks(ImportedSettings imported, LoadedConfig loaded) throws Exception {
    try (AdminClient admin =
        AdminClient.of(
            "127.0.0.1",
            loaded.config().admin().listen().port(),
            Optional.of(AdminTokenFiles.inDataDirectory(loaded.config().node().dataDir())))) {
      var _ =
          admin.call(
              AccountsGrpc.getSetAccountMethod(),
              SetAccountRequest.newBuilder()
                  .setAccount(
                      AccountInfo.newBuilder()
                          .setName("ann")
                          .addRoles(Role.MANAGE)
                          .addRoles(Role.READ))
                  .setPassword(ImportRig.PASSWORD)
                  .build(),
              TIMEOUT);
      for (String task : imported.tasks()) {
        if (task.contains("mailraft secret set ")) {
          var _ =
              admin.call(
                  SecretsGrpc.getSetSecretMethod(),
                  SetSecretRequest.newBuilder()
                      .setName(task.substring(task.lastIndexOf(' ') + 1))
                      .setValue(ByteString.copyFromUtf8("s3cret"))
                      .build(),
                  TIMEOUT);
        }
      }
    }
  }

  private static SortedSet<String> outcomes(int port, String id) throws Exception {
    SortedSet<String> states = new TreeSet<>();
    Await.until(
        TIMEOUT,
        "the node has tried " + id,
        () -> {
          states.clear();
          STATE.matcher(message(port, id)).results().forEach(state -> states.add(state.group(1)));
          return !states.isEmpty() && Collections.disjoint(states, List.of("queued", "active"));
        });
    return states;
  }

  private static String message(int port, String id) {
    try {
      URLConnection call =
          URI.create("http://127.0.0.1:" + port + "/v1/messages/" + id).toURL().openConnection();
      call.setRequestProperty(
          "Authorization",
          "Basic "
              + Base64.getEncoder().encodeToString(("ann:" + ImportRig.PASSWORD).getBytes(UTF_8)));
      try (InputStream body = call.getInputStream()) {
        return new String(body.readAllBytes(), UTF_8);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
