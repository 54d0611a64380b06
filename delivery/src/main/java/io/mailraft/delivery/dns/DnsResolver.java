package io.mailraft.delivery.dns;

import com.github.benmanes.caffeine.cache.AsyncCache;
import com.github.benmanes.caffeine.cache.Expiry;
import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.delivery.cache.HeapCaches;
import io.mailraft.runtime.memory.HeapShare;
import io.mailraft.runtime.task.Failures;
import io.mailraft.runtime.text.AsciiCase;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.xbill.DNS.AAAARecord;
import org.xbill.DNS.ARecord;
import org.xbill.DNS.DClass;
import org.xbill.DNS.ExtendedResolver;
import org.xbill.DNS.MXRecord;
import org.xbill.DNS.NSEC3Record;
import org.xbill.DNS.NSECRecord;
import org.xbill.DNS.Name;
import org.xbill.DNS.PTRRecord;
import org.xbill.DNS.Record;
import org.xbill.DNS.Resolver;
import org.xbill.DNS.ResolverConfig;
import org.xbill.DNS.TXTRecord;
import org.xbill.DNS.TextParseException;
import org.xbill.DNS.Type;
import org.xbill.DNS.dnssec.ValidatingResolver;
import org.xbill.DNS.hosts.HostsFileParser;
import org.xbill.DNS.lookup.LookupResult;
import org.xbill.DNS.lookup.LookupSession;
import org.xbill.DNS.lookup.NoSuchDomainException;
import org.xbill.DNS.lookup.NoSuchRRSetException;
import org.xbill.DNS.lookup.ServerFailedException;

/**
 * DNS client with a cache. Answers are cached for their TTL, at most five minutes. Concurrent
 * lookups of the same name share one query.
 *
 * <p>An answer is authenticated if this node has validated its signatures ({@code dns.validate}),
 * or if a validating name server says so (AD bit) and nobody can change its answers on the way: all
 * name servers are on loopback, or the operator trusts them ({@code dns.trusted}).
 */
public final class DnsResolver {
  private static final Logger LOG = LoggerFactory.getLogger(DnsResolver.class);
  private static final Duration TTL_MAX = Duration.ofMinutes(5);
  private static final Duration TTL_MIN = Duration.ofSeconds(1);
  private static final Duration NEGATIVE_TTL = Duration.ofSeconds(60);
  private static final Duration FAILURE_TTL = Duration.ofSeconds(10);

  private static final int ANSWER_BYTES = 300;
  private static final int RECORD_BYTES = 250;

  /** Each string of a TXT record is an array, also an empty one. */
  private static final int STRING_BYTES = 32;

  /** Each type in the bitmap of an NSEC record is an entry of a tree. */
  private static final int TYPE_BYTES = 56;

  private static final int ROUNDS_MAX = 2;

  /** Limit of the optional lookups in progress. Each of them needs a socket. */
  private static final int OPTIONAL_LOOKUPS_MAX = 500;

  /** Result of a lookup. */
  public sealed interface Answer {

    /**
     * Records of the requested type, at least one. Their owner is the end of the alias chain.
     *
     * @param authenticated whether DNSSEC has authenticated the records and all aliases on the way
     */
    record Found(List<Record> records, boolean authenticated) implements Answer {}

    /** The name exists, but has no records of that type. */
    record NoData() implements Answer {}

    /** The name does not exist. */
    record NoName() implements Answer {}

    /** The lookup failed temporarily, or the signatures of the answer are invalid. */
    record Failed(String detail) implements Answer {}
  }

  /**
   * A query that a name server has answered.
   *
   * @param nanos time of the answer, by the monotonic clock
   */
  public record AnsweredQuery(String name, int type, long nanos) {}

  private record Question(String name, int type, boolean hostsFile)
      implements Comparable<Question> {
    /** Keeps hash tables fast if a sender chooses names with the same hash. */
    @Override
    public int compareTo(Question other) {
      return name.compareTo(other.name);
    }
  }

  /** Name servers in use. A lookup keeps them, so that its trust matches its answer. */
  private record Upstream(ResolverSettings settings, Resolver resolver, boolean isTrusted) {}

  private final DnsConfig config;
  private final Path etc;
  private final Executor executor;

  private final AsyncCache<Question, Answer> answers;
  private final Semaphore optionalLookups = new Semaphore(OPTIONAL_LOOKUPS_MAX);

  /** Memory for large answers that wait for their validation, in bytes. */
  private final Semaphore validationMemory = new Semaphore((int) HeapShare.DNS_VALIDATION.limit());

  private final boolean validates;
  private volatile Upstream upstream;
  private volatile boolean authenticatedSeen;
  private volatile Optional<AnsweredQuery> lastAnswered = Optional.empty();

  public DnsResolver(DnsConfig config, Executor executor) {
    this(config, executor, Path.of("/etc"));
  }

  /**
   * @param etc directory with the files {@code resolv.conf} and {@code hosts}
   */
  DnsResolver(DnsConfig config, Executor executor, Path etc) {
    this.config = config;
    this.etc = etc;
    this.executor = executor;
    this.validates = config.validate();
    List<InetSocketAddress> addresses =
        config.servers().isEmpty()
            ? ResolverConfig.getCurrentConfig().servers()
            : config.servers().stream().map(HostPort::toSocketAddress).toList();
    this.upstream =
        upstream(systemSettings().orElseGet(() -> new ResolverSettings(addresses, List.of())));
    this.answers =
        HeapCaches.builder(HeapShare.DNS_CACHE)
            .weigher(
                (Question question, Answer answer) -> question.name().length() + heapBytes(answer))
            .executor(executor)
            .expireAfter(Expiry.<Question, Answer>creating((question, answer) -> ttl(answer)))
            .buildAsync();
    HeapCaches.observe(HeapShare.DNS_CACHE, answers.synchronous());
  }

  private Optional<ResolverSettings> systemSettings() {
    return config.servers().isEmpty()
        ? ResolverSettings.read(etc.resolve("resolv.conf"))
        : Optional.empty();
  }

  private Upstream upstream(ResolverSettings settings) {
    List<InetSocketAddress> addresses = settings.servers();
    ExtendedResolver all =
        new LimitingResolver(
            addresses.stream()
                .<Resolver>map(address -> new NameServer(address, config.timeout()))
                .toList());
    all.setRetries(ROUNDS_MAX);
    all.setTimeout(
        config.timeout().multipliedBy((long) ROUNDS_MAX * Math.max(1, addresses.size())));
    return new Upstream(
        settings,
        validates ? validating(all, config.trustAnchors()) : all,
        config.trusted()
            || addresses.stream().allMatch(address -> address.getAddress().isLoopbackAddress()));
  }

  /** Applies a change of {@code resolv.conf}. Reads the file; called periodically by one thread. */
  public void followSystemSettings() {
    Optional<ResolverSettings> changed =
        systemSettings().filter(settings -> !settings.equals(upstream.settings()));
    if (changed.isPresent()) {
      upstream = upstream(changed.get());
      authenticatedSeen = false;
      answers.synchronous().invalidateAll();
      LOG.info("resolv.conf has changed servers=\"{}\"", servers());
    }
  }

  /** Removes failures and negative answers from the cache. */
  public void forgetFailures() {
    answers
        .asMap()
        .values()
        .removeIf(answer ->
            answer.state() == Future.State.SUCCESS
                && !(answer.resultNow() instanceof Answer.Found));
  }

  private static Resolver validating(Resolver resolver, List<String> trustAnchors) {
    ValidatingResolver validating = new ValidatingResolver(resolver);
    String zoneFile = String.join("\n", trustAnchors) + "\n";
    try {
      validating.loadTrustAnchors(
          new ByteArrayInputStream(zoneFile.getBytes(StandardCharsets.US_ASCII)));
    } catch (IOException e) {
      throw new IllegalArgumentException("invalid dns.trustAnchors: " + trustAnchors, e);
    }
    return validating;
  }

  /** Returns the addresses of the name servers, for messages. */
  public String servers() {
    return upstream.settings().servers().stream()
        .map(address -> address.getAddress().getHostAddress())
        .collect(Collectors.joining(", "));
  }

  /** Returns the last query with an answer, which can be negative; empty if there was none. */
  public Optional<AnsweredQuery> lastAnswered() {
    return lastAnswered;
  }

  /** Returns whether answers are authenticated. */
  public DnssecStatus dnssec() {
    String servers = servers();
    if (authenticatedSeen) {
      return new DnssecStatus(
          true, validates ? "validated by this node" : "validated by name server " + servers);
    }
    if (validates) {
      return new DnssecStatus(
          false, "no signed answer yet; name server " + servers + " may not return signatures");
    }
    return new DnssecStatus(
        false,
        upstream.isTrusted()
            ? "no authenticated answer yet from name server "
                + servers
                + "; if it does not validate, set dns.validate"
            : "name server "
                + servers
                + " is not on this machine; set dns.validate, or dns.trusted if the network is"
                + " safe");
  }

  /**
   * Queries the root zone, which is signed, to find out whether answers are authenticated. The
   * first authenticated answer is logged; this method logs that there is none yet. Returns at once.
   */
  public void logDnssec() {
    var _ =
        lookup(".", Type.NS)
            .thenRun(() -> {
              DnssecStatus status = dnssec();
              if (!status.active()) {
                LOG.info("DNSSEC inactive, so DANE has no effect detail=\"{}\"", status.detail());
              }
            });
  }

  /**
   * Returns the addresses, texts or host names in an answer; MX hosts by preference. Empty for a
   * negative or failed answer.
   */
  public static List<String> texts(Answer answer) {
    return answer instanceof Answer.Found found
        ? found.records().stream()
            .sorted(Comparator.comparingInt(DnsResolver::preference))
            .map(DnsResolver::text)
            .toList()
        : List.of();
  }

  private static int preference(Record record) {
    return record instanceof MXRecord mx ? mx.getPriority() : 0;
  }

  private static String text(Record record) {
    return switch (record) {
      case ARecord a -> a.getAddress().getHostAddress();
      case AAAARecord aaaa -> aaaa.getAddress().getHostAddress();
      case MXRecord mx -> text(mx.getTarget());
      case PTRRecord ptr -> text(ptr.getTarget());
      case TXTRecord txt -> text(txt);
      default -> throw new IllegalArgumentException("unexpected record " + record);
    };
  }

  /** Returns a host name; empty for the root, which is the target of a null MX (RFC 7505). */
  private static String text(Name name) {
    return name.equals(Name.root) ? "" : AsciiCase.lower(name.toString(true));
  }

  /** Returns the strings of a record without separators (RFC 7208 3.3). */
  private static String text(TXTRecord record) {
    StringBuilder text = new StringBuilder();
    for (byte[] part : record.getStringsAsByteArrays()) {
      text.append(new String(part, StandardCharsets.ISO_8859_1));
    }
    return text.toString();
  }

  /**
   * Looks up records of one type without the cache, so that a change is found at once. Never
   * completes exceptionally.
   */
  public CompletableFuture<Answer> lookupAgain(String name, int type) {
    Question question = new Question(name, type, false);
    return withoutException(question, () -> query(question).toCompletableFuture());
  }

  /** Looks up records of one type. Never completes exceptionally. */
  public CompletableFuture<Answer> lookup(String name, int type) {
    Question question = new Question(name, type, false);
    return withoutException(
        question, () -> answers.get(question, (q, _) -> query(q).toCompletableFuture()));
  }

  /**
   * Looks up records for a caller that may continue without the answer, so that no other limit
   * counts the lookup. If too many are in progress, only the cache is used.
   */
  public CompletableFuture<Answer> lookupOptional(String name, int type) {
    if (!optionalLookups.tryAcquire()) {
      Answer cached = answers.synchronous().getIfPresent(new Question(name, type, false));
      return CompletableFuture.completedFuture(
          cached == null ? new Answer.Failed("too many lookups") : cached);
    }
    return lookup(name, type).whenComplete((answer, thrown) -> optionalLookups.release());
  }

  /**
   * Looks up a name from the operator's settings. The system's hosts file has priority, and its
   * search domains apply. Answers from that file are not authenticated.
   */
  public CompletableFuture<Answer> lookupWithHostsFile(String name, int type) {
    Question question = new Question(name, type, true);
    // The hosts file is read on the executor, because the caller may be an event loop.
    return withoutException(
        question,
        () ->
            answers.get(
                question,
                (q, _) ->
                    CompletableFuture.supplyAsync(() -> query(q), executor)
                        .thenCompose(answer -> answer)));
  }

  /** Converts exceptions of a lookup, or before it, to an answer. */
  private static CompletableFuture<Answer> withoutException(
      Question question, Supplier<CompletableFuture<Answer>> lookup) {
    try {
      return lookup.get().exceptionally(e -> failed(question, e));
    } catch (RuntimeException e) {
      return CompletableFuture.completedFuture(failed(question, e));
    }
  }

  private CompletionStage<Answer> query(Question question) {
    Name name;
    try {
      name = Name.fromString(question.name(), Name.root);
    } catch (TextParseException e) {
      LOG.debug("invalid domain name name={}", question.name(), e);
      return CompletableFuture.completedFuture(new Answer.NoName());
    }
    Optional<Answer> ofFile =
        question.hostsFile() ? inHostsFile(name, question.type()) : Optional.empty();
    if (ofFile.isPresent()) {
      return CompletableFuture.completedFuture(ofFile.get());
    }
    Upstream used = upstream;
    AuthenticationRecorder recorder = new AuthenticationRecorder(used.resolver());
    ValidationBudget budget = new ValidationBudget(executor, validationMemory);
    LookupSession.LookupSessionBuilder session =
        LookupSession.builder().resolver(recorder).executor(validates ? budget : executor);
    if (question.hostsFile() && !question.name().endsWith(".")) {
      // A name with a dot goes first, because dnsjava ends its search at a failed search domain.
      session.searchPath(used.settings().search()).ndots(1);
      name = name.relativize(Name.root);
    }
    return session
        .build()
        .lookupAsync(name, question.type())
        .thenApply(result ->
            answer(
                result,
                question.type(),
                recorder.authenticated() && (validates || used.isTrusted())))
        .exceptionally(e -> failed(question, e))
        .thenApply(answer -> budget.failure().map(e -> failed(question, e)).orElse(answer))
        .whenComplete((answer, thrown) -> budget.release())
        .thenApply(answer -> remember(question, answer));
  }

  /** If the file has any address of a name, DNS is not asked for the other address family. */
  private Optional<Answer> inHostsFile(Name name, int type) {
    // A parser would keep the old content of the file for minutes.
    HostsFileParser file = new HostsFileParser(etc.resolve("hosts"));
    try {
      Optional<InetAddress> address = file.getAddressForHost(name, type);
      if (address.isEmpty()) {
        return file.getAddressForHost(name, type == Type.A ? Type.AAAA : Type.A)
            .map(_ -> new Answer.NoData());
      }
      Record record =
          type == Type.A
              ? new ARecord(name, DClass.IN, 0, address.get())
              : new AAAARecord(name, DClass.IN, 0, address.get());
      return Optional.of(new Answer.Found(List.of(record), false));
    } catch (IOException e) {
      LOG.debug("cannot read the hosts file", e);
      return Optional.empty();
    }
  }

  private Answer remember(Question question, Answer answer) {
    // The hosts file says nothing about the name servers.
    if (!question.hostsFile() && !(answer instanceof Answer.Failed)) {
      lastAnswered =
          Optional.of(new AnsweredQuery(question.name(), question.type(), System.nanoTime()));
    }
    return answer;
  }

  private Answer answer(LookupResult result, int type, boolean reliable) {
    List<Record> records =
        result.getRecords().stream().filter(record -> record.getType() == type).toList();

    if (reliable && !authenticatedSeen) {
      authenticatedSeen = true;
      LOG.info("DNSSEC active detail=\"{}\"", dnssec().detail());
    }
    return records.isEmpty() ? new Answer.NoData() : new Answer.Found(records, reliable);
  }

  /** Returns the approximate heap use of an answer. */
  public static int heapBytes(Answer answer) {
    return ANSWER_BYTES
        + (answer instanceof Answer.Found found
            ? found.records().stream().mapToInt(DnsResolver::recordBytes).sum()
            : 0);
  }

  /** Returns the approximate heap use of a record. */
  static int recordBytes(Record record) {
    int types =
        switch (record) {
          case NSECRecord next -> next.getTypes().length;
          case NSEC3Record next -> next.getTypes().length;
          default -> 0;
        };
    int strings = record instanceof TXTRecord text ? text.getStringsAsByteArrays().size() : 0;
    return RECORD_BYTES
        + record.getName().length()
        + record.rdataToWireCanonical().length
        + strings * STRING_BYTES
        + types * TYPE_BYTES;
  }

  private static Answer failed(Question question, Throwable thrown) {
    Throwable cause = Failures.unwrap(thrown);
    return switch (cause) {
      case NoSuchDomainException e -> new Answer.NoName();
      case NoSuchRRSetException e -> new Answer.NoData();
      default -> {
        LOG.debug("DNS lookup failed question={}", question, cause);
        yield new Answer.Failed(describe(cause));
      }
    };
  }

  /** Describes a failure for the reply that operators and senders read. */
  private static String describe(Throwable cause) {
    return switch (cause) {
      case ServerFailedException e -> "SERVFAIL";
      case SocketException e -> "name server unreachable";
      default -> Objects.toString(cause.getMessage(), cause.getClass().getSimpleName());
    };
  }

  private static Duration ttl(Answer answer) {
    return switch (answer) {
      case Answer.Found found -> {
        long seconds = found.records().stream().mapToLong(Record::getTTL).min().orElse(0);
        yield Duration.ofSeconds(Math.clamp(seconds, TTL_MIN.toSeconds(), TTL_MAX.toSeconds()));
      }
      case Answer.NoData none -> NEGATIVE_TTL;
      case Answer.NoName none -> NEGATIVE_TTL;
      case Answer.Failed failed -> FAILURE_TTL;
    };
  }
}
