package io.mailraft.ops.setup;

import io.grpc.MethodDescriptor;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.AddKeyRequest;
import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.ApplyDocumentResponse;
import io.mailraft.api.admin.CertificatesGrpc;
import io.mailraft.api.admin.ChangeDomainRequest;
import io.mailraft.api.admin.CheckDomainRequest;
import io.mailraft.api.admin.CheckDomainResponse;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.admin.DomainInfo;
import io.mailraft.api.admin.DomainsGrpc;
import io.mailraft.api.admin.GetAccountRequest;
import io.mailraft.api.admin.GetDocumentRequest;
import io.mailraft.api.admin.GetDocumentResponse;
import io.mailraft.api.admin.GetDomainRequest;
import io.mailraft.api.admin.ListCertificatesRequest;
import io.mailraft.api.admin.ListDomainsRequest;
import io.mailraft.api.admin.NodeStatus;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.SetAccountRequest;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.client.AdminRefusedException;
import io.mailraft.api.client.CurrentUser;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.yaml.YamlEditor;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.runtime.shell.ShellCommand;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** The changes of the setup that the cluster stores. Each of them can be repeated. */
record ClusterSetup(AdminCommand command) {
  private static final String DOCUMENT = "cluster document";
  private static final String REASON = "mailraft setup";
  private static final String ALL_ACCOUNTS = "*";
  private static final String DEFAULT_ACCOUNT = "app";
  private static final List<String> POOL = List.of("zones", "default", "pool");

  private GetDocumentResponse document() throws AdminException {
    return command.rpc(
        DocumentsGrpc.getGetDocumentMethod(), GetDocumentRequest.getDefaultInstance());
  }

  ClusterDocumentSettings settings() throws AdminException, ConfigException {
    return ClusterDocumentYaml.parse(document().getYaml(), DOCUMENT);
  }

  static ZoneConfig defaultZone(ClusterDocumentSettings settings) {
    return Objects.requireNonNull(settings.zones().get("default"));
  }

  /** Applies an edit of a version, unless another one is current by now. */
  private void apply(GetDocumentResponse current, YamlEditor edited, String what)
      throws AdminException, SetupException {
    if (edited.text().equals(current.getYaml())) {
      return;
    }
    // A further version would end the automatic return to the previous one.
    if (current.getConfirmUntilMillis() > 0) {
      throw new SetupException(
          "the cluster document waits for \"mailraft config confirm\"; run this again afterwards");
    }
    ApplyDocumentResponse applied =
        command.rpc(
            DocumentsGrpc.getApplyDocumentMethod(),
            ApplyDocumentRequest.newBuilder()
                .setYaml(edited.text())
                .setExpectedVersion(current.getVersion())
                .setAuthor(CurrentUser.name())
                .setComment(REASON)
                .build());
    command
        .out()
        .printf("Added %s to the cluster document (version %d).%n", what, applied.getVersion());
    command.notices(applied.getWarningsList());
  }

  /** Returns the directory at which the cluster orders its certificate; empty if it orders none. */
  Optional<URI> authority() throws AdminException {
    return Optional.of(
            command
                .rpc(
                    CertificatesGrpc.getListCertificatesMethod(),
                    ListCertificatesRequest.getDefaultInstance())
                .getAcme()
                .getDirectory())
        .filter(directory -> !directory.isEmpty())
        .map(URI::create);
  }

  private StatusResponse status() throws AdminException {
    return command.rpc(ClusterGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
  }

  /** Records the address under which receivers see this node in the pool of the default zone. */
  void setPublicAddress(String address)
      throws AdminException, ConfigException, SetupException, SocketException {
    GetDocumentResponse current = document();
    ZoneConfig zone = defaultZone(ClusterDocumentYaml.parse(current.getYaml(), DOCUMENT));
    if (zone.host().isPresent()) {
      command.notices(List.of("--public-address is not needed: a smarthost sends the mail."));
      return;
    }
    StatusResponse status = status();
    YamlEditor document = YamlEditor.of(current.getYaml(), DOCUMENT);
    List<PoolSource> sources = zone.pool().sources();
    int index = ownSource(sources, status.getNode());
    if (index < 0) {
      index = sources.size();
      document = document.append(POOL, Map.of("node", status.getNode()));
    }
    if (sources.isEmpty()) {
      // Without a pool all nodes send. With one, only those that it names.
      for (NodeStatus node : status.getNodesList()) {
        if (!node.getName().equals(status.getNode())) {
          document = document.append(POOL, Map.of("node", node.getName()));
        }
      }
    }
    apply(
        current,
        document.set(List.of("zones", "default", "pool", "" + index, "publicAddress"), address),
        "the public address " + address);
  }

  /** Returns the index of the first source of this machine; -1 if there is none. */
  static int ownSource(List<PoolSource> sources, String node) throws SocketException {
    for (int i = 0; i < sources.size(); i++) {
      PoolSource source = sources.get(i);
      if (source.id().equals(node)
          || (source.address().isPresent()
              && NetworkInterface.getByInetAddress(source.address().get()) != null)) {
        return i;
      }
    }
    return -1;
  }

  /** Returns the domain of the cluster if it has exactly one. */
  Optional<String> onlyDomain() throws AdminException {
    List<DomainInfo> domains =
        command
            .rpc(DomainsGrpc.getListDomainsMethod(), ListDomainsRequest.getDefaultInstance())
            .getDomainsList();
    return domains.stream()
        .filter(domain -> domains.size() == 1 && domain.getState().equals("active"))
        .map(DomainInfo::getName)
        .findFirst();
  }

  /** Returns a domain with the present state of its records, and of those of a host. */
  DomainInfo domain(String name, String hostname) throws AdminException {
    return slowCall(
        DomainsGrpc.getGetDomainMethod(),
        GetDomainRequest.newBuilder().setName(name).setHost(hostname).build());
  }

  CheckDomainResponse check(String domain) throws AdminException {
    return slowCall(
        DomainsGrpc.getCheckDomainMethod(),
        CheckDomainRequest.newBuilder().setDomain(domain).build());
  }

  /** Calls a method that generates a key or waits for DNS, on a node that has just started. */
  private <Q, R> R slowCall(MethodDescriptor<Q, R> method, Q request) throws AdminException {
    return command.client().call(method, request, command.timeout().plusMinutes(1));
  }

  /** Call that reads one object. */
  @FunctionalInterface
  private interface Lookup<T> {
    T get() throws AdminException;
  }

  private static <T> Optional<T> find(Lookup<T> lookup) throws AdminException {
    try {
      return Optional.of(lookup.get());
    } catch (AdminRefusedException e) {
      if (e.isNotFound()) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private AccountInfo account(String name) throws AdminException {
    return command.rpc(
        AccountsGrpc.getGetAccountMethod(), GetAccountRequest.newBuilder().setName(name).build());
  }

  /**
   * Adds a domain with a DKIM key, and an account that can send from it. The domain of another
   * account is refused.
   *
   * @param given name of the account; by default an owner of the domain, or else a new account
   * @return the name of the account
   */
  String addDomain(String name, Optional<String> given) throws AdminException {
    List<String> owners =
        find(() -> domain(name, ""))
            .filter(domain -> domain.getState().equals("active"))
            .<List<String>>map(DomainInfo::getAccountsList)
            .orElse(List.of());
    Optional<String> owner = owners.stream().filter(each -> !each.equals(ALL_ACCOUNTS)).findFirst();
    String account = given.or(() -> owner).orElse(DEFAULT_ACCOUNT);
    boolean isOwner = owners.contains(account) || owners.contains(ALL_ACCOUNTS);
    if (!isOwner && !owners.isEmpty()) {
      throw command.invalid(
          "%s belongs to %s; omit --account, or first let %s share the domain: %s"
              .formatted(
                  name,
                  String.join(", ", owners),
                  account,
                  ShellCommand.of(
                      "mailraft domain set %s --add-account %s --share", name, account)));
    }
    // An owner can also be a login of the users file or of a hook.
    if (!owners.contains(account) && find(() -> account(account)).isEmpty()) {
      var _ =
          command.rpc(
              AccountsGrpc.getSetAccountMethod(),
              SetAccountRequest.newBuilder()
                  .setAccount(AccountInfo.newBuilder().setName(account).addRoles(Role.MANAGE))
                  .setCreate(true)
                  .setReason(REASON)
                  .build());
      command.out().println(ConsoleText.printable("Added the account " + account + "."));
    }
    if (isOwner) {
      return account; // A key that the operator has removed stays removed.
    }
    ChangeDomainRequest.Builder request =
        ChangeDomainRequest.newBuilder().setName(name).setReason(REASON);
    request.getOwnersBuilder().addAccounts(account);
    DomainInfo added = slowCall(DomainsGrpc.getAddDomainMethod(), request.build());
    command.out().println("Added the domain " + name + " with a DKIM key.");
    // That the account can send only from its domains is the purpose of the command.
    command.notices(
        added.getNoticesList().stream()
            .filter(notice -> !notice.startsWith("From now on, " + account + " "))
            .toList());
    return account;
  }

  /** Creates the first key of an account, and returns it; empty if the account has credentials. */
  Optional<String> addFirstKey(String name) throws AdminException {
    if (find(() -> account(name))
        .filter(account -> account.getKeysCount() == 0 && !account.getPassword())
        .isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        command
            .rpc(
                AccountsGrpc.getAddKeyMethod(),
                AddKeyRequest.newBuilder().setAccount(name).setName("first key").build())
            .getSecret());
  }
}
