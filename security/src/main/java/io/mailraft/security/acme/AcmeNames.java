package io.mailraft.security.acme;

import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.secrets.StoredAcmeKey;
import io.mailraft.api.secrets.StoredAcmeNode;
import io.mailraft.config.ListenerHostName;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.document.AcmeSettings;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.node.ListenerCertificate;
import io.mailraft.queue.ClusterMembership;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.model.QueueException;
import io.mailraft.replication.raft.member.Member;
import java.net.URI;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Names and authority of the cluster's certificate. Each node stores the names of its listeners, so
 * they stay while the node is down, whatever the cluster document says. Thread-safe.
 */
record AcmeNames(MailraftConfig config, ClusterMembership cluster, AcmeStore store) {
  /** Keeps the refusals of all names within one entry of the key-value store. */
  private static final int NAMES_MAX = 200;

  private static final Namespace<StoredAcmeNode> NODES =
      Namespace.of("acme-nodes", StoredAcmeNode.parser(), EntryBackup.BACKUP_OMITTED);

  /** Key of an empty entry, which exists since all members had their own. It is no id of a node. */
  private static final String ALL_STORED = "*";

  private static final ListenerCertificate ACME = new ListenerCertificate.Acme();

  /**
   * Returns whether the cluster can have a node that knows only the names of the document.
   *
   * <p>The names of the nodes do not count then, because an older leader would remove them after
   * each election.
   */
  boolean isUpgrading() {
    return cluster.formatLevel() < AcmeSettings.NODE_NAMES_LEVEL;
  }

  /** Returns the host names of the listeners of this node that use the certificate. */
  List<String> own() {
    return ListenerHostName.all(config, cluster.settings().orElse(ClusterDocumentSettings.NONE))
        .stream()
        .filter(each -> each.certificate().equals(ACME))
        .map(ListenerHostName::name)
        .distinct()
        .limit(NAMES_MAX)
        .toList();
  }

  /** Returns {@code acme.names} of the cluster document. */
  List<String> listed() {
    return section().map(AcmeSettings::names).orElse(List.of());
  }

  private Optional<AcmeSettings> section() {
    return cluster.settings().flatMap(ClusterDocumentSettings::acme);
  }

  private Optional<StoredAcmeNode> entry(String node) {
    return cluster.entries().get(NODES, node).flatMap(AcmeStore::readable);
  }

  /** Returns the entries of the members, in a fixed order; empty for a member without one. */
  private List<Optional<StoredAcmeNode>> members() {
    return cluster.members().present().stream()
        .map(Member::name)
        .sorted()
        .map(this::entry)
        .toList();
  }

  /** Stores the names of this node if they have changed. */
  void publish() throws QueueException {
    String node = config.node().id();
    boolean isUsed = config.tlsListeners().containsKey(ACME);
    long revision = cluster.entries().revision(NODES, node);
    Optional<StoredAcmeNode> before = entry(node);
    Optional<StoredAcmeKey> issued = store.certificateEntry();
    if (cluster.settings().isEmpty() || (!isUsed && before.isEmpty() && issued.isEmpty())) {
      return;
    }
    StoredAcmeNode.Builder next = StoredAcmeNode.newBuilder().setUsesCertificate(isUsed);
    config
        .acme()
        .filter(_ -> isUsed)
        .ifPresent(
            own -> next.setDirectory(own.directory().toString()).setEmail(own.email().orElse("")));
    // Such a node has joined after the upgrade, so nobody has left its names out.
    boolean isNew = before.isEmpty() && cluster.entries().get(NODES, ALL_STORED).isPresent();
    for (String name : own()) {
      boolean isChosen = isNew || config.acme().isPresent() || listed().contains(name);
      if (isChosen || !isWithheld(name, before, issued)) {
        next.addNames(name);
      } else {
        next.addWithheldNames(name);
      }
    }
    if (!before.equals(Optional.of(next.build()))) {
      // After a conflict, the next call has the newer entry.
      var _ = cluster.entries().write(List.of(NODES.put(node, next.build(), revision)));
    }
  }

  /**
   * Returns whether the operator has left a name out of {@code acme.names} when only that list
   * counted. Such a name can be internal, and certificates are public.
   *
   * @param before entry of the node; empty at its first start with this release
   */
  static boolean isWithheld(
      String name, Optional<StoredAcmeNode> before, Optional<StoredAcmeKey> issued) {
    return issued.filter(it -> it.getNamesList().contains(name)).isEmpty()
        && before
            .map(entry -> entry.getWithheldNamesList().contains(name))
            .orElseGet(() -> issued.filter(it -> !it.getHasNodeNames()).isPresent());
  }

  /**
   * Records that all members have stored their names, and deletes the entries of removed nodes,
   * whose ids can be used again.
   */
  void reviewMembers() throws QueueException {
    if (!isUpgrading() && members().stream().allMatch(Optional::isPresent)) {
      cluster.entries().put(NODES, ALL_STORED, StoredAcmeNode.getDefaultInstance());
    }
    cluster
        .entries()
        .deleteUnchanged(
            cluster
                .entries()
                .all(NODES, "")
                .filter(row -> cluster.members().current().isRemoved(row.key()))
                .map(Row::deletion));
  }

  /** Returns the value of {@code has_node_names} for the next certificate. */
  boolean hasAllNodeNames() {
    return store.certificateEntry().map(StoredAcmeKey::getHasNodeNames).orElse(!isUpgrading())
        || members().stream()
            .allMatch(entry -> entry.filter(it -> it.getWithheldNamesCount() == 0).isPresent());
  }

  /** Returns what the cluster orders, possibly without names; empty if it has no authority. */
  Optional<AcmeSettings> wanted() {
    Optional<AcmeSettings> section = section();
    List<Optional<StoredAcmeNode>> members = members();
    List<StoredAcmeNode> nodes = members.stream().flatMap(Optional::stream).toList();
    Optional<StoredAcmeKey> issued = store.certificateEntry();
    List<String> present = issued.<List<String>>map(StoredAcmeKey::getNamesList).orElse(List.of());

    Set<String> names = new LinkedHashSet<>(listed());
    // A leader of an older release would replace the certificate after each election.
    boolean addsNames = section.isEmpty() || !isUpgrading();
    nodes.stream()
        .flatMap(node -> node.getNamesList().stream())
        .filter(name -> addsNames || present.contains(name))
        .forEach(names::add);
    if (nodes.size() < members.size()) {
      // Any of these names can belong to the node that has not stored its own yet.
      names.addAll(present);
    }
    List<String> limited = new ArrayList<>(names);
    if (limited.size() > NAMES_MAX) {
      limited.sort(Comparator.comparing(name -> !present.contains(name)));
      limited.subList(NAMES_MAX, limited.size()).clear();
    }
    return section
        .or(() -> authority(nodes, issued.map(StoredAcmeKey::getDirectory)))
        .filter(_ -> cluster.settings().isPresent())
        .map(authority -> new AcmeSettings(limited, authority.email(), authority.directory()));
  }

  /**
   * Returns the authority for a document without the section {@code acme}.
   *
   * @param present directory of the stored certificate, whose terms the operator has accepted
   */
  private static Optional<AcmeSettings> authority(
      List<StoredAcmeNode> nodes, Optional<String> present) {
    List<StoredAcmeNode> accepting =
        nodes.stream().filter(node -> !node.getDirectory().isEmpty()).toList();
    return accepting.stream()
        .filter(node -> present.equals(Optional.of(node.getDirectory())))
        .findFirst()
        .or(() -> accepting.stream().findFirst())
        .map(node -> authority(node.getDirectory(), node.getEmail()))
        .or(() ->
            present
                .filter(_ -> nodes.stream().anyMatch(StoredAcmeNode::getUsesCertificate))
                .map(directory -> authority(directory, "")));
  }

  private static AcmeSettings authority(String directory, String email) {
    return new AcmeSettings(
        List.of(), Optional.of(email).filter(text -> !text.isEmpty()), URI.create(directory));
  }
}
