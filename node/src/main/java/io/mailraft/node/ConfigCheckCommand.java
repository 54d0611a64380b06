package io.mailraft.node;

import com.google.common.collect.Lists;
import io.mailraft.config.LoadedConfig;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.UnusedSettings;
import io.mailraft.config.node.ListenerCertificate;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.IneffectiveSetting;
import io.mailraft.queue.control.ClusterDocument;
import io.mailraft.queue.model.QueueSettings;
import io.mailraft.queue.recovery.StoppedQueue;
import io.mailraft.replication.raft.auth.PeerCertificates;
import io.mailraft.replication.store.StoreException;
import io.mailraft.runtime.tls.Authorities;
import io.mailraft.security.account.UsersFile;
import io.mailraft.security.auth.TlsIdentity;
import io.mailraft.security.secrets.SecretsKey;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code mailraft config check}, which reads all files as a starting node does. */
@Command(
    name = "check",
    customSynopsis = "mailraft config check [-d DIR | -c FILE] [--reload]",
    description =
        "Checks the settings of the node on this machine, with conf.d and the environment, and the certificates, keys and other files that they name. A setting that has no effect is an error. The node need not run.",
    footer = {
      "If root runs the command, it reads the files as node.user.",
      "\"mailraft config apply --dry-run\" checks a cluster document.",
      "Exit status: 0 if all is valid, 2 for a wrong command line or if there are no settings, 74 if the data directory cannot be used, 78 if a setting or file is invalid or has no effect."
    })
final class ConfigCheckCommand extends LocalCommand {
  @Option(
      names = "--reload",
      description = "Also fails if the running node needs a restart for a changed setting.")
  private boolean isForReload;

  private final List<String> problems = new ArrayList<>();

  /** Reader of a file that a setting names. */
  @FunctionalInterface
  private interface Reader<T> {
    void read(T setting) throws IOException;
  }

  @Override
  int run(LoadedConfig loaded, PrintStream out, PrintStream err)
      throws ConfigException, IOException {
    if (file().isEmpty() && !sources().hasVariables()) {
      err.println("mailraft: there are no settings to check; select a file with -c FILE or -d DIR");
      return USAGE;
    }
    MailraftConfig config = loaded.config();
    JoinedFile.check(file(), config);
    check(config.access().usersFile(), UsersFile::new);
    check(config.node().authorities(), file -> Authorities.loadAdditional(Optional.of(file)));
    check(config.delivery().authorities(), file -> Authorities.load(Optional.of(file)));
    check(config.cluster().tls(), PeerCertificates::open);
    // The node creates a missing key.
    check(Optional.of(config.secretsKeyFile()).filter(Files::exists), SecretsKey::openExisting);
    for (ListenerCertificate source : config.tlsListeners().keySet()) {
      if (source instanceof ListenerCertificate.Files files) {
        check(Optional.of(files), _ -> warnIfExpired(files, err));
      }
    }
    UnusedSettings.of(sources(), loaded).forEach(setting -> problems.add(setting.text()));
    compareWithNode(loaded, err);
    if (!problems.isEmpty()) {
      throw new ConfigException(String.join("\n", problems));
    }
    List<String> checked = new ArrayList<>(Lists.transform(sources().files(), Path::toString));
    if (sources().hasVariables()) {
      checked.add("the variables MAILRAFT_CONFIG_*");
    }
    out.println("The settings are valid: " + String.join(", ", checked));
    return OK;
  }

  /** Looks for changes that the cluster or the running node does not use. */
  private void compareWithNode(LoadedConfig loaded, PrintStream err)
      throws ConfigException, IOException {
    Path data = loaded.config().node().dataDir();
    if (Files.exists(data) && !Files.isReadable(data)) {
      err.println(
          "warning: this user cannot read %s, so changes that have no effect are not found"
              .formatted(data));
      return;
    }
    if (!StoppedQueue.exists(data)) {
      return;
    }
    StoppedQueue.checkBaseline(data);
    QueueSettings queue = Node.settings(loaded.config());
    Map<String, String> record = SettingsRecord.FIRST_START.read(data);
    if (!FirstStartSettings.isComplete(record)) {
      List<ClusterDocument> versions = StoppedQueue.documents(queue);
      if (versions.isEmpty()) {
        return; // The first start has not ended.
      }
      record = FirstStartSettings.derive(loaded, versions);
    }
    FirstStartSettings first =
        new FirstStartSettings(
            loaded, record, StoppedQueue.members(queue), StoppedQueue.shards(queue), nodeOptions());
    first.ineffective().forEach(setting -> problems.add(setting.text()));
    List<String> waiting =
        RunningSettings.needingRestart(loaded, sources()).stream()
            .filter(key -> !first.covers(key))
            .toList();
    if (!waiting.isEmpty()) {
      String text =
          new IneffectiveSetting(
                  IneffectiveSetting.subject(waiting),
                  "the running node needs a restart for this change",
                  restartAdvice())
              .text();
      // Operators run this command before a restart, so it must succeed then.
      if (isForReload) {
        problems.add(text);
      } else {
        err.println("warning: " + text);
      }
    }
  }

  private <T> void check(Optional<T> setting, Reader<T> reader) {
    try {
      if (setting.isPresent()) {
        reader.read(setting.get());
      }
    } catch (IOException | StoreException e) {
      problems.add(FailureText.of(e));
    }
  }

  /** An expired certificate is no error, because a node starts with it. */
  private static void warnIfExpired(ListenerCertificate.Files files, PrintStream err)
      throws IOException {
    Instant end = TlsIdentity.check(files).getNotAfter().toInstant();
    // The clock of this machine, because the cluster need not run.
    if (end.isBefore(Instant.now())) {
      err.println("warning: " + files.certificate() + " has expired at " + end + "; renew it");
    }
  }
}
