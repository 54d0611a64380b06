package io.mailraft.ingress.submission;

import io.mailraft.api.admin.RefusedSubmission;
import io.mailraft.api.admin.RefusedSubmissionList;
import io.mailraft.api.link.RefusedQuestion;
import io.mailraft.config.address.AddressFilter;
import io.mailraft.config.value.HostNames;
import io.mailraft.queue.shard.row.StoredTexts;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.limit.ClientNetwork;
import io.mailraft.runtime.memory.HeapShare;
import io.mailraft.runtime.task.PeriodicTasks;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The submissions that this node has refused recently. They are only in its memory, so a flood of
 * refusals causes no writes. Equal ones are one entry with a count. Thread-safe.
 *
 * <p>The entries form a tree: the kind of client, its account, its network. If the memory is full,
 * the largest branch of each level loses its oldest entry. So a client displaces only its own
 * entries, or those of a client that has more, and any number of strangers leave the accounts their
 * part.
 *
 * <p>A search copies the references to the entries under the lock, and compares addresses without
 * it.
 */
public final class RefusedSubmissions {
  /** Maximum number of submissions in an answer. */
  public static final int LIMIT_MAX = 100;

  static final int KEPT_RECIPIENTS_MAX = 1_000;
  private static final int LISTED_RECIPIENTS_MAX = 10;
  private static final int ADDRESS_CHARS_MAX = 320;
  private static final int REPLY_CHARS_MAX = 500;

  /** Estimated heap for the objects of an entry and of its branches, in addition to the texts. */
  private static final int ENTRY_BYTES = 1_024;

  private static final int RECIPIENT_BYTES = 56;

  /** Least size of an entry. Usual ones have the same size, so that age decides between them. */
  static final int ENTRY_BYTES_MIN = 1_536;

  private static final String ACCOUNTS = "accounts";
  private static final String ANONYMOUS = "anonymous";
  private static final String STRANGERS = "strangers";

  private final String node;
  private final InstantSource clock;
  private final Duration keep;
  private final long maxBytes;
  private final Branch root = new Branch(Optional.empty(), "", 0);
  private long serial;
  private volatile long bytes;

  /**
   * @param submission without time and count
   * @param serial position of the last refusal among all refusals of this node
   */
  private record Entry(RefusedSubmission submission, long timeMillis, long count, long serial) {}

  /** Part of the tree. Only those of the last level have entries. */
  private static final class Branch {
    final Optional<Branch> parent;
    final String name;
    final long serial;
    final Map<String, Branch> children = new HashMap<>();
    final NavigableSet<Branch> largestFirst = new TreeSet<>(Branch::compare);

    /** Oldest first. */
    final SequencedMap<RefusedSubmission, Entry> entries = new LinkedHashMap<>();

    long bytes;

    Branch(Optional<Branch> parent, String name, long serial) {
      this.parent = parent;
      this.name = name;
      this.serial = serial;
    }

    private static int compare(Branch one, Branch other) {
      return one.bytes == other.bytes
          ? Long.compare(one.serial, other.serial)
          : Long.compare(other.bytes, one.bytes);
    }

    Branch child(String childName, long childSerial) {
      return children.computeIfAbsent(
          childName, _ -> new Branch(Optional.of(this), childName, childSerial));
    }

    /** Changes the size of this branch and those above it. Removes the empty ones. */
    void resize(long change) {
      parent.ifPresent(above -> above.largestFirst.remove(this));
      bytes += change;
      parent.ifPresent(above -> {
        if (bytes == 0) {
          above.children.remove(name);
        } else {
          above.largestFirst.add(this);
        }
        above.resize(change);
      });
    }

    void remove(Entry entry) {
      entries.remove(entry.submission());
      resize(-size(entry.submission()));
    }

    void removeOldestOfLargest() {
      if (children.isEmpty()) {
        remove(entries.firstEntry().getValue());
      } else {
        largestFirst.first().removeOldestOfLargest();
      }
    }

    void removeBefore(long millis) {
      List.copyOf(children.values()).forEach(child -> child.removeBefore(millis));
      entries.values().stream()
          .filter(entry -> entry.timeMillis() < millis)
          .toList()
          .forEach(this::remove);
    }

    void addTo(List<Entry> all) {
      all.addAll(entries.values());
      children.values().forEach(child -> child.addTo(all));
    }
  }

  /**
   * @param node name of this node
   * @param keep time for which an entry is kept after its last refusal
   * @param maxBytes limit of the estimated heap of all entries
   */
  public RefusedSubmissions(String node, InstantSource clock, Duration keep, long maxBytes) {
    this.node = node;
    this.clock = clock;
    this.keep = keep;
    this.maxBytes = maxBytes;
  }

  /** Starts to report the use of the heap, and to remove old entries (I17). */
  public void start(PeriodicTasks tasks) {
    HeapShare.REFUSED_SUBMISSIONS.observe(this, RefusedSubmissions::bytes);
    tasks.every("refused-submissions", Duration.ofMinutes(1), this::removeOld);
  }

  long bytes() {
    return bytes;
  }

  synchronized void removeOld() {
    root.removeBefore(clock.millis() - keep.toMillis());
    bytes = root.bytes;
  }

  /** Adds a refusal. Waits for no disk and no network. */
  public void add(RefusedMessage message) {
    String account = AccountIds.isUnverified(message.user()) ? "" : message.user();
    RefusedSubmission.Builder submission =
        RefusedSubmission.newBuilder()
            .setNode(node)
            .setListener(message.listener())
            .setOrigin(HostNames.addressText(message.origin()))
            .setAccount(account)
            .setSender(StoredTexts.shortened(message.sender(), ADDRESS_CHARS_MAX))
            .setRecipientCount(message.recipients().size())
            .setReply(StoredTexts.shortened(message.reply(), REPLY_CHARS_MAX));
    message.recipients().stream()
        .limit(KEPT_RECIPIENTS_MAX)
        .forEach(
            address -> submission.addRecipients(StoredTexts.shortened(address, ADDRESS_CHARS_MAX)));
    add(
        message.stranger() ? STRANGERS : kind(account),
        ClientNetwork.of(message.origin()),
        submission.build(),
        clock.millis());
  }

  private synchronized void add(
      String kind, String network, RefusedSubmission submission, long nowMillis) {
    serial++;
    Branch client =
        root.child(kind, serial).child(submission.getAccount(), serial).child(network, serial);
    Entry before = client.entries.get(submission);
    if (before == null) {
      client.entries.put(submission, new Entry(submission, nowMillis, 1, serial));
      client.resize(size(submission));
    } else {
      client.entries.putLast(
          submission, new Entry(before.submission(), nowMillis, before.count() + 1, serial));
    }
    while (root.bytes > maxBytes) {
      HeapShare.REFUSED_SUBMISSIONS.countRefusal();
      root.removeOldestOfLargest();
    }
    bytes = root.bytes;
  }

  private static String kind(String account) {
    return account.isEmpty() ? ANONYMOUS : ACCOUNTS;
  }

  private static long size(RefusedSubmission submission) {
    return Math.max(
        ENTRY_BYTES_MIN,
        ENTRY_BYTES
            + (long) Character.BYTES * submission.getSerializedSize()
            + (long) RECIPIENT_BYTES * submission.getRecipientsCount());
  }

  /**
   * Returns the newest submissions that match, at most {@link #LIMIT_MAX}, with the ids of their
   * accounts. Those of strangers are found only among all owners, because a stranger can be the
   * client of an account that has failed to log in (I12).
   */
  public RefusedSubmissionList find(RefusedQuestion question) {
    Predicate<String> address =
        question.getAddress().isEmpty()
            ? _ -> true
            : AddressFilter.of(question.getAddress())::matches;
    int limit = Math.min(question.getLimit(), LIMIT_MAX);
    long fromMillis = clock.millis() - keep.toMillis();
    List<Entry> found =
        entries(question).stream()
            .filter(entry -> entry.timeMillis() >= fromMillis)
            .filter(entry -> matches(address, entry.submission()))
            .sorted(Comparator.comparingLong(Entry::serial).reversed())
            .toList();
    return RefusedSubmissionList.newBuilder()
        .addAllSubmissions(found.stream().limit(limit).map(one -> listed(one, address)).toList())
        .setMore(found.size() > limit)
        .build();
  }

  private synchronized List<Entry> entries(RefusedQuestion question) {
    List<Entry> entries = new ArrayList<>();
    Optional<Branch> branch =
        question.getAllOwners()
            ? Optional.of(root)
            : Optional.ofNullable(root.children.get(kind(question.getOwner())))
                .map(ofKind -> ofKind.children.get(question.getOwner()));
    branch.ifPresent(found -> found.addTo(entries));
    return entries;
  }

  private static boolean matches(Predicate<String> wanted, RefusedSubmission submission) {
    return wanted.test(submission.getSender())
        || submission.getRecipientsList().stream().anyMatch(wanted);
  }

  private static RefusedSubmission listed(Entry entry, Predicate<String> wanted) {
    return entry.submission().toBuilder()
        .setTimeMillis(entry.timeMillis())
        .setCount(entry.count())
        .clearRecipients()
        .addAllRecipients(
            entry.submission().getRecipientsList().stream()
                .sorted(Comparator.comparing(address -> !wanted.test(address)))
                .limit(LISTED_RECIPIENTS_MAX)
                .toList())
        .build();
  }
}
