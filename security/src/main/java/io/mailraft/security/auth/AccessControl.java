package io.mailraft.security.auth;

import io.mailraft.config.node.AccessConfig;
import io.mailraft.config.node.ListenerCertificate;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.security.account.AccountStore;
import io.mailraft.security.account.ClusterAccounts;
import io.mailraft.security.account.ExpiringKeys;
import io.mailraft.security.account.LastLogins;
import io.mailraft.security.account.SesKeys;
import io.mailraft.security.secrets.SecretStore;
import java.io.IOException;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Authenticator and TLS certificates of a node. Its listeners share them. */
public final class AccessControl implements AutoCloseable {
  private final FileWatcher watcher;
  private final PeriodicTasks tasks;
  private final ClusterAccounts cluster;
  private final AccountStore accounts;
  private final SesKeys sesKeys;
  private final LastLogins lastLogins;
  private final ExpiringKeys expiringKeys;

  private final Authenticator authenticator;
  private final TlsIdentity acme;
  private final Map<ListenerCertificate, TlsIdentity> identities = new LinkedHashMap<>();

  /**
   * Reads the users file, if there is one.
   *
   * @param entries store with the accounts of the cluster
   * @param secrets encrypts the secrets of SES keys
   * @param plugins logins that hooks of the cluster document check
   * @param acme certificate that the cluster orders
   * @throws IOException if the file is invalid or unreadable; the message names file and line
   */
  public AccessControl(
      AccessConfig config,
      KeyValueStore entries,
      SecretStore secrets,
      PluginLogins plugins,
      TlsIdentity acme,
      PeriodicTasks tasks,
      InstantSource clock)
      throws IOException {
    this.tasks = tasks;
    this.acme = acme;
    this.watcher = new FileWatcher("access-files", tasks);
    this.cluster = new ClusterAccounts(entries);

    this.authenticator =
        new Authenticator(config, watcher, cluster, plugins, clock, System::nanoTime);

    this.sesKeys = new SesKeys(entries, secrets);
    this.accounts =
        new AccountStore(
            entries,
            cluster,
            sesKeys,
            authenticator::accounts,
            authenticator::isInUsersFile,
            clock);

    this.lastLogins = new LastLogins(entries, cluster, clock);
    this.expiringKeys = new ExpiringKeys(cluster, entries);
    authenticator.onLogin(lastLogins::onLogin);
  }

  /** Starts to use the accounts of the cluster. The queue must have been started. */
  public void start() {
    cluster.start();
    lastLogins.start(tasks);
  }

  /** See {@link ClusterAccounts#awaitCurrent}. */
  public void awaitCurrent() {
    cluster.awaitCurrent();
  }

  /** Returns the sessions of the web console. */
  public ConsoleSessions sessions() {
    return authenticator.sessions().orElseThrow();
  }

  /** Returns the store of the cluster's accounts. */
  public AccountStore accounts() {
    return accounts;
  }

  /** Returns the secrets of the SES keys. */
  public SesKeys sesKeys() {
    return sesKeys;
  }

  /** Returns whether there are accounts, in the cluster, in the users file or behind a hook. */
  public boolean hasAccounts() {
    return authenticator.hasAccounts();
  }

  /** Returns the object that checks credentials. */
  public Authenticator authenticator() {
    return authenticator;
  }

  /**
   * Returns the security settings of a listener.
   *
   * @param tls source of the listener's certificate, if it has one
   * @throws IOException if its files cannot be used
   */
  public ListenerSecurity security(Optional<ListenerCertificate> tls) throws IOException {
    return new ListenerSecurity(
        Optional.of(authenticator),
        tls.isPresent() ? Optional.of(identity(tls.get())) : Optional.empty());
  }

  /** Returns the certificates that listeners use. */
  public synchronized List<TlsIdentity> identities() {
    return List.copyOf(identities.values());
  }

  /** Returns the certificate of a listener. Listeners with the same source share one object. */
  private synchronized TlsIdentity identity(ListenerCertificate source) throws IOException {
    TlsIdentity identity = identities.get(source);
    if (identity == null) {
      identity =
          source instanceof ListenerCertificate.Files files
              ? new TlsIdentity(files, watcher)
              : acme;
      identities.put(source, identity);
    }
    return identity;
  }

  /** Adds the certificates of the listeners, and the files that cannot be reloaded. */
  public synchronized void checkFiles(Findings findings) {
    watcher.check(findings);
    identities.values().forEach(identity -> identity.check(findings));
  }

  /** Adds the accounts and API keys that are in use and expire. */
  public void checkKeys(Findings findings) {
    expiringKeys.check(findings);
  }

  @Override
  public void close() {
    authenticator.close();

    cluster.close();
  }
}
