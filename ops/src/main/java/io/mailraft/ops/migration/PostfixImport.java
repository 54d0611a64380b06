package io.mailraft.ops.migration;

import io.mailraft.ops.migration.PostfixSettings.Service;
import io.mailraft.ops.migration.PostfixSettings.Value;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;

/** Import of the settings of Postfix. */
public final class PostfixImport {
  /** Programs of Postfix itself. Their options can still change mail. */
  private static final String INTERNAL =
      "anvil|bounce|cleanup|discard|dnsblog|error|flush|lmtp|local|[no]?qmgr|pickup|postlogd|proxymap"
          + "|scache|showq|tlsmgr|tlsproxy|trivial-rewrite|verify|virtual";

  private final ImportedSettings result = new ImportedSettings();
  private final PostfixSettings postfix;
  private final Path directory;

  PostfixImport(Path directory) throws IOException {
    this.directory = directory;
    this.postfix = new PostfixSettings(directory, result);
  }

  /**
   * Converts the settings in a directory with {@code main.cf} and {@code master.cf}.
   *
   * @throws IOException if a file cannot be read or is malformed; the message names it
   */
  public static ImportedSettings read(Path directory) throws IOException {
    return new PostfixImport(directory).run();
  }

  /** Returns the entries of {@link PostfixConversions} that {@link #run} has used. */
  Set<String> conversions() {
    return postfix.conversions();
  }

  ImportedSettings run() throws IOException {
    // These act through the defaults and values that refer to them.
    List.of("compatibility_level", "mydomain").forEach(postfix::get);
    PostfixListeners listeners = new PostfixListeners(postfix, result);
    listeners.run();
    new PostfixDelivery(postfix, result).run();
    PostfixRoutes routes = new PostfixRoutes(postfix, result);
    routes.run();
    new PostfixRewriting(postfix, result, listeners.hasRemoteClients(), routes.hasOneRelayHost())
        .run();
    localDomains();
    for (Service service : postfix.services()) {
      if (listeners.has(service) || routes.uses(service) || service.command().matches(INTERNAL)) {
        postfix.unconverted(service).forEach(PostfixOmissions::note);
        if (!service.arguments().isEmpty()) {
          postfix.setting(service).blocks("the arguments after its options are not converted");
        }
      } else if (!service.name().matches("smtp|relay")
          || !service.command().equals("smtp")
          || postfix.unconverted(service).stream().anyMatch(PostfixOmissions::restricts)) {
        postfix
            .setting(service)
            .differs(
                service.type().equals("inet")
                    ? "this port gets no listener"
                    : "no imported listener or zone uses it");
      }
    }
    postfix.unconverted().forEach(PostfixOmissions::note);
    return result.checked(directory.resolve("main.cf"));
  }

  private void localDomains() {
    Value local = postfix.get("mydestination");
    if (!local.isEmpty()) {
      // A table can keep all mail on a test system.
      local.omit(
          PostfixOmissions.NO_MAILBOXES,
          local.words().stream().anyMatch(word -> word.contains(":") || word.contains("/")));
    }
    Value relayed = postfix.peek("relay_domains");
    Value transport = postfix.peek("relay_transport");
    boolean isUsed = relayed.isSet() && !relayed.isEmpty();
    boolean isUsualRoute =
        transport.text().equals("relay")
            && postfix.peek("default_transport").text().equals("smtp")
            && postfix.peek("sender_dependent_default_transport_maps").isEmpty()
            && postfix.services().stream()
                .filter(service -> service.type().equals("unix") && service.name().equals("relay"))
                .allMatch(service ->
                    service.command().equals("smtp")
                        && service.options().keySet().stream()
                            .allMatch(
                                name -> name.matches("syslog_name|.*_timeout|.*fallback_relay")));
    if (isUsed) {
      postfix.omit(
          relayed,
          "strangers cannot send to these domains, and their mail takes the same route as other mail",
          !isUsualRoute);
    }
    if (transport.isSet()) {
      postfix.omit(transport, "mail for relay_domains takes the same route as other mail", false);
    }
    if (relayed.isSet() && relayed.isEmpty()) {
      postfix.omit(relayed, "Mailraft accepts no mail from strangers either", false);
    }
  }
}
