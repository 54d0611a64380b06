package io.mailraft.ops.setup;

import io.mailraft.config.LoadedConfig;
import io.mailraft.config.node.SmtpConfig;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.Setting;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.yaml.YamlEditor;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/**
 * Options for the listeners, and their effect on the {@link SetupFile}. An option that is not given
 * leaves the file as it is. Listeners that the operator has defined in other files are not changed.
 */
final class ListenerOptions {
  private static final String SMTP = "smtp+";
  private static final List<String> HTTP = List.of("http");
  private static final List<String> HELO = List.of("delivery", "helo");
  private static final List<String> CONSOLE = List.of("consoleListener");

  /** Keys that show that the operator has decided who may use the HTTP listener. */
  private static final List<String> HTTP_ACCESS =
      List.of("http.allow", "http.anonymous", "http.proxies", "http.tls", "http.trustRouting");

  @Option(
      names = "--cert",
      paramLabel = "FILE",
      description = "Use this certificate with its chain (PEM) instead of ACME. It is not copied.")
  private Optional<Path> certificate = Optional.empty();

  @Option(names = "--key", paramLabel = "FILE", description = "Private key of --cert (PEM).")
  private Optional<Path> key = Optional.empty();

  @Option(
      names = "--listen",
      paramLabel = "ADDRESS",
      description = "Open the ports only on this address (default: all addresses).")
  private Optional<String> address = Optional.empty();

  @Option(
      names = "--smtp-port",
      paramLabel = "PORT",
      description = "Port for SMTP with STARTTLS; 0 for none (default: 587).")
  private Optional<Integer> smtpPort = Optional.empty();

  @Option(
      names = "--smtps-port",
      paramLabel = "PORT",
      description = "Port for SMTP that begins with TLS; 0 for none (default: 465).")
  private Optional<Integer> smtpsPort = Optional.empty();

  @Option(
      names = "--https-port",
      paramLabel = "PORT",
      description = "Port of the send API; 0 keeps it on this machine (default: 443).")
  private Optional<Integer> httpsPort = Optional.empty();

  /**
   * Changed settings.
   *
   * @param notes what the operator must know about the change
   */
  record Change(String text, List<String> notes) {}

  boolean hasFiles() {
    return certificate.isPresent() || key.isPresent();
  }

  /** Returns the host name of an earlier run. */
  static Optional<String> hostname(YamlEditor file) {
    return file.get(List.of(SMTP, "0", "hostname")).or(() -> file.get(HELO)).map(String::valueOf);
  }

  /** Returns the option that sets the port of a listener; empty if the setup does not add it. */
  static Optional<String> portOption(SmtpConfig listener) {
    return Optional.ofNullable(
        Map.of("submission", "--smtp-port", "submissions", "--smtps-port").get(listener.name()));
  }

  /**
   * Applies the options.
   *
   * @param file the present file
   * @param isFirst whether the file does not exist yet
   * @param own the settings without this file
   * @param acme whether the operator has asked for ACME
   */
  Change apply(YamlEditor file, boolean isFirst, LoadedConfig own, String hostname, boolean acme)
      throws ConfigException, SetupException {
    if (certificate.isPresent() != key.isPresent()) {
      throw new SetupException("--cert and --key belong together; give both");
    }
    Edit edit = new Edit(file, isFirst, own, hostname, acme);
    edit.smtp("submission", smtpPort, 587, false);
    edit.smtp("submissions", smtpsPort, 465, true);
    edit.http();
    edit.helo();
    return new Change(edit.file.text(), edit.notes);
  }

  private static List<String> below(List<String> path, String... keys) {
    return Stream.concat(path.stream(), Stream.of(keys)).toList();
  }

  /** One run over the file. */
  private final class Edit {
    private final List<String> notes = new ArrayList<>();
    private final YamlEditor before;
    private final boolean isFirst;
    private final LoadedConfig own;
    private final String hostname;
    private final boolean acme;
    private YamlEditor file;

    Edit(YamlEditor file, boolean isFirst, LoadedConfig own, String hostname, boolean acme) {
      this.before = file;
      this.file = file;
      this.isFirst = isFirst;
      this.own = own;
      this.hostname = hostname;
      this.acme = acme;
    }

    void smtp(String name, Optional<Integer> option, int usual, boolean implicit)
        throws ConfigException {
      int count = file.get(List.of(SMTP)).orElse("") instanceof List<?> all ? all.size() : 0;
      int index = 0;
      while (index < count
          && !file.get(List.of(SMTP, "" + index, "name")).equals(Optional.of(name))) {
        index++;
      }
      List<String> path = List.of(SMTP, "" + index);
      boolean isNew = index == count;
      int port = port(path, option, usual);
      Optional<SmtpConfig> other =
          own.config().smtp().stream()
              .filter(listener -> listener.listen().port() == port || listener.name().equals(name))
              .findFirst();
      if (port == 0 || other.isPresent()) {
        other
            .filter(_ -> port != 0)
            .ifPresent(listener ->
                notes.add(
                    "Your listener %s on %s stays as it is."
                        .formatted(listener.name(), listener.listen())));
        if (!isNew) {
          file = file.remove(count == 1 ? List.of(SMTP) : path);
        }
        return;
      }
      if (isNew) {
        file = file.append(List.of(SMTP), Map.of("name", name));
      }
      open(path, port, isNew);
      file = file.set(below(path, "hostname"), hostname);
      if (isNew && implicit) {
        file = file.set(below(path, "tls", "implicit"), true);
      }
    }

    void http() throws ConfigException, SetupException {
      HostPort local = own.config().http().listen();
      boolean isNew = file.get(HTTP).isEmpty();
      int port = port(HTTP, httpsPort, 443);
      if (port == 0) {
        file = isNew ? file : file.remove(HTTP).remove(CONSOLE);
        return;
      }
      if (isNew && (!local.isLoopback() || HTTP_ACCESS.stream().anyMatch(this::isOwn))) {
        if (httpsPort.isPresent()) {
          throw new SetupException(
              "--https-port: your settings define the section http already; change http.listen there");
        }
        notes.add("Your HTTP listener on " + local + " stays as it is.");
        return;
      }
      open(HTTP, port, isNew);
      if (isNew && own.config().consoleListener().isEmpty()) {
        // Otherwise the public port would serve the console and the admin API.
        file = file.set(below(CONSOLE, "listen"), local.toString());
        notes.add(
            "The console and the admin API stay on %s, which now requires an account."
                .formatted(local));
      }
    }

    void helo() throws ConfigException {
      Optional<String> name = own.config().delivery().helo();
      if (name.isEmpty()) {
        file = file.set(HELO, hostname);
      } else if (file.get(HELO).isPresent()) {
        file = file.remove(HELO);
      }
      name.filter(other -> !other.equals(hostname))
          .ifPresent(other -> notes.add("Your delivery.helo stays " + other + "."));
    }

    private boolean isOwn(String key) {
      return own.settings().stream()
          .anyMatch(setting ->
              setting.key().startsWith(key) && !setting.origin().equals(Setting.DEFAULT));
    }

    private int port(List<String> path, Optional<Integer> option, int usual) {
      return option.or(() -> listen(file, path).map(HostPort::port)).orElse(isFirst ? usual : 0);
    }

    private Optional<HostPort> listen(YamlEditor in, List<String> path) {
      return in.get(below(path, "listen")).map(text -> HostPort.parse(String.valueOf(text)));
    }

    /**
     * Returns the listeners of earlier runs, from which a new one takes address and certificate.
     */
    private Stream<List<String>> earlier() {
      return Stream.of(List.of(SMTP, "0"), HTTP).filter(path -> before.get(path).isPresent());
    }

    private void open(List<String> path, int port, boolean isNew) throws ConfigException {
      String host =
          address
              .or(() -> listen(file, path).map(HostPort::host))
              .or(() ->
                  earlier()
                      .flatMap(other -> listen(before, other).stream())
                      .findFirst()
                      .map(HostPort::host))
              .orElse("0.0.0.0");
      file = file.set(below(path, "listen"), new HostPort(host, port).toString());
      if (isNew) {
        file = file.set(below(path, "auth", "required"), true);
      }
      if (!isNew && !acme && !hasFiles()) {
        return;
      }
      List<String> tls = below(path, "tls");
      Optional<String> chain = pemFile(certificate, "certificate");
      Optional<String> privateKey = pemFile(key, "key");
      if (chain.isPresent() && privateKey.isPresent()) {
        file =
            file.set(below(tls, "certificate"), chain.get())
                .set(below(tls, "key"), privateKey.get())
                .remove(below(tls, "acme"));
      } else {
        file =
            file.set(below(tls, "acme"), true)
                .remove(below(tls, "certificate"))
                .remove(below(tls, "key"));
      }
    }

    private Optional<String> pemFile(Optional<Path> option, String name) {
      // The script has changed to the directory of the node. Links stay, because renewals move
      // them.
      Path caller = Path.of(System.getProperty("mailraft.callerDirectory", "")).toAbsolutePath();
      return option
          .map(path -> caller.resolve(path).normalize().toString())
          .or(() ->
              earlier()
                  .filter(_ -> !acme)
                  .flatMap(other -> before.get(below(other, "tls", name)).stream())
                  .findFirst()
                  .map(String::valueOf));
    }
  }
}
