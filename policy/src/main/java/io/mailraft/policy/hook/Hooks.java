package io.mailraft.policy.hook;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.hook.HookLimits;
import io.mailraft.config.hook.HookLimits.OnError;
import io.mailraft.config.hook.HttpHookConfig;
import io.mailraft.config.hook.HttpHookConfig.Event;
import io.mailraft.config.hook.HttpHookConfig.Format;
import io.mailraft.config.hook.PluginConfig;
import io.mailraft.config.hook.ScriptConfig;
import io.mailraft.mail.spool.Spool;
import io.mailraft.policy.hook.plugin.PluginFiles;
import io.mailraft.policy.hook.plugin.RunningPlugin;
import io.mailraft.policy.hook.plugin.UnavailablePlugin;
import io.mailraft.policy.http.HookClient;
import io.mailraft.policy.scan.ContentChecks;
import io.mailraft.policy.script.Script;
import io.mailraft.policy.script.ScriptException;
import io.mailraft.policy.srs.SrsSenders;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import io.mailraft.runtime.tls.HttpClients;
import io.mailraft.security.secrets.StoredSecrets;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hooks of a node. One thread creates them from the cluster document and from the jars of the
 * plugins, because the start of a plugin can take long. If a plugin is missing or does not start,
 * the thread tries again after some time, or when its jar changes.
 */
public final class Hooks implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Hooks.class);
  private static final int CHECK_SECONDS = 1;
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final String node;
  private final Spool spool;
  private final PluginFiles files;
  private final HttpClients clients;
  private final StoredSecrets secrets;
  private final ContentChecks checks;
  private final SrsSenders forwarded;
  private final DkimKeyStorage dkimKeys;
  private final MeterRegistry metrics;
  private final BlockingQueue<PendingDocument> documents = new LinkedBlockingQueue<>();
  private final CompletableFuture<Void> firstApplied = new CompletableFuture<>();
  private final Thread thread = Thread.ofPlatform().daemon().name("hooks").unstarted(this::run);

  /** Hooks that stay in use if their settings and jars do not change. */
  private Map<Source, List<BoundHook>> running = Map.of();

  private volatile HookChain chain = HookChain.NONE;
  private volatile List<String> problems = List.of();
  private volatile CompletableFuture<Void> lastApplied = firstApplied;
  private volatile boolean loaded;
  private volatile boolean closed;

  /**
   * What a hook was created from.
   *
   * @param config settings of the hook
   * @param stamp stamp of its jars; empty without jars
   */
  private record Source(Object config, String stamp) {}

  private record PendingDocument(
      ClusterDocumentSettings settings, CompletableFuture<Void> applied) {}

  /**
   * @param node name of the node
   * @param spool storage for the content of messages that hooks read
   * @param files jars of the plugins
   * @param checks factory for content checks
   * @param forwarded senders of forwarded mail
   * @param dkimKeys storage of the DKIM keys that answers of applications contain
   */
  public Hooks(
      HttpClients clients,
      String node,
      Spool spool,
      PluginFiles files,
      StoredSecrets secrets,
      ContentChecks checks,
      SrsSenders forwarded,
      DkimKeyStorage dkimKeys,
      MeterRegistry metrics) {
    this.node = node;
    this.spool = spool;
    this.files = files;
    this.clients = clients;
    this.secrets = secrets;
    this.checks = checks;
    this.forwarded = forwarded;
    this.dkimKeys = dkimKeys;
    this.metrics = metrics;
    thread.start();
  }

  /**
   * Returns the current chain, which the caller must close. A message uses one chain from its
   * header section to its end.
   */
  public HookChain acquire() {
    HookChain current = chain;
    while (!current.retain()) {
      current = chain;
    }
    return current;
  }

  /**
   * Returns the hooks that rewrite mail by a document, without all others. The caller closes them.
   *
   * @param senders senders of forwarded mail by the same document
   */
  public HookChain rewriting(ClusterDocumentSettings document, SrsSenders senders) {
    List<BoundHook> hooks =
        RewritingHooks.create(document.rewriting(), senders).stream().map(this::bind).toList();
    return hooks.isEmpty() ? HookChain.NONE : new HookChain(hooks, Optional.of(spool));
  }

  /** Applies a cluster document soon. Does not wait. */
  public void apply(ClusterDocumentSettings document) {
    PendingDocument pending = new PendingDocument(document, new CompletableFuture<>());
    lastApplied = pending.applied();
    documents.add(pending);
  }

  /** Waits until the hooks of the last document run, or have failed to start. */
  public void awaitCurrent() {
    lastApplied.join();
  }

  /** Returns a future that completes when the first cluster document has been applied. */
  public CompletableFuture<Void> firstApplied() {
    return firstApplied.copy();
  }

  /** Returns whether the hooks of a cluster document have been created since the start. */
  public boolean isLoaded() {
    return loaded;
  }

  /** Returns why hooks are unavailable, one text for each of them. */
  public List<String> problems() {
    return problems;
  }

  /** Adds the plugins and scripts that are unavailable. The node is not ready meanwhile. */
  public void check(Findings findings) {
    for (String problem : problems) {
      findings.add(
          Problem.ofNode(Kind.FILE, Severity.CRITICAL, "Cannot load a plugin or script")
              .withCause(problem)
              .withRemedy(
                  "correct it, or remove it from the cluster document; the node tries again by itself"));
    }
  }

  private void run() {
    ClusterDocumentSettings document = ClusterDocumentSettings.NONE;
    long retryNanos = System.nanoTime() + RETRY_NANOS;
    String stamps = "";
    while (!closed) {
      PendingDocument next = null;
      try {
        next = documents.poll(CHECK_SECONDS, TimeUnit.SECONDS);
        boolean isRetry = !problems.isEmpty() && System.nanoTime() - retryNanos > 0;
        if (next == null && !isRetry && stamps(document).equals(stamps)) {
          continue;
        }
        document = next == null ? document : next.settings();
        stamps = stamps(document);
        create(document);
        loaded = true;
        firstApplied.complete(null);
        retryNanos = System.nanoTime() + RETRY_NANOS;
      } catch (InterruptedException e) {
        return; // The node stops.
      } catch (RuntimeException | LinkageError e) {
        LOG.error("cannot apply the hooks of the cluster document, the previous ones stay", e);
        problems = List.of("hooks: " + e);
        if (!firstApplied.isDone()) {
          // Without the hooks, no mail may pass.
          chain =
              new HookChain(
                  unavailable("hooks", problems.getFirst(), OnError.DEFER), Optional.of(spool));
          firstApplied.complete(null);
        }
      } finally {
        if (next != null) {
          next.applied().complete(null);
        }
      }
    }
  }

  private String stamps(ClusterDocumentSettings document) {
    StringBuilder stamps = new StringBuilder();
    document.hooks().plugins().forEach(plugin -> stamps.append(files.stamp(plugin.name())));
    return stamps.toString();
  }

  private void create(ClusterDocumentSettings document) {
    Map<Source, List<BoundHook>> next = new HashMap<>();
    List<String> unavailable = new ArrayList<>();
    List<BoundHook> own = new ArrayList<>();
    for (PluginConfig plugin : document.hooks().plugins()) {
      own.addAll(
          reuse(
              new Source(plugin, files.stamp(plugin.name())),
              next,
              () -> start(plugin, unavailable)));
    }
    for (ScriptConfig script : document.hooks().scripts()) {
      own.addAll(reuse(new Source(script, ""), next, () -> compile(script, unavailable)));
    }
    for (HttpHookConfig http : document.hooks().http()) {
      own.addAll(reuse(new Source(http, ""), next, () -> connect(http)));
    }
    List<BoundHook> hooks = new ArrayList<>();
    List<BuiltInHook> builtIn = BuiltInHooks.create(document, checks, forwarded);
    addBuiltIn(BuiltInHook.Phase.ADDRESSES, builtIn, hooks);
    hooks.addAll(own);
    addBuiltIn(BuiltInHook.Phase.CHECKS, builtIn, hooks);
    addBuiltIn(BuiltInHook.Phase.FINAL, builtIn, hooks);
    HookChain previous = chain;
    chain = hooks.isEmpty() ? HookChain.NONE : new HookChain(hooks, Optional.of(spool));
    running = next;
    problems = List.copyOf(unavailable);
    previous.close();
  }

  /** Returns the running hooks with this source, or else creates them. */
  private List<BoundHook> reuse(
      Source source, Map<Source, List<BoundHook>> next, Supplier<List<BoundHook>> factory) {
    List<BoundHook> hooks = running.containsKey(source) ? running.get(source) : factory.get();
    if (hooks.stream().noneMatch(hook -> hook.hook() instanceof UnavailablePlugin)) {
      next.put(source, hooks);
    }
    return hooks;
  }

  private List<BoundHook> compile(ScriptConfig config, List<String> unavailable) {
    List<Object> events;
    try {
      events = Script.compile(config.name(), config.code()).events();
    } catch (ScriptException e) {
      // The document comes from the settings of the first start, or from another version.
      String reason = "script " + e.getMessage();
      if (!problems.contains(reason)) {
        LOG.error("script unavailable: {}", e.getMessage());
      }
      unavailable.add(reason);
      events = List.of(new UnavailablePlugin(reason));
    }
    return events.stream()
        .map(event ->
            new BoundHook(
                config.name(), event, Optional.empty(), config.onError(), () -> {}, metrics))
        .toList();
  }

  private List<BoundHook> connect(HttpHookConfig config) {
    if (config.format() == Format.JSON) {
      HttpPolicy policy = new HttpPolicy(new HookClient(clients, config, secrets));
      return config.events().stream()
          .map(event -> bind(config.name(), policy.hook(event), config.limits(), policy))
          .toList();
    }
    List<BoundHook> hooks = new ArrayList<>();
    for (Event event : config.events()) {
      if (event == Event.AUTH) {
        ZoneMtaLogin login = new ZoneMtaLogin(new HookClient(clients, config, secrets));
        hooks.add(bind(config.name(), login, config.limits(), login));
      } else {
        ZoneMtaSender sender =
            new ZoneMtaSender(new HookClient(clients, config, secrets), dkimKeys);
        hooks.add(bind(config.name(), sender, config.limits(), sender));
      }
    }
    return List.copyOf(hooks);
  }

  private BoundHook bind(String name, Object hook, HookLimits limits, AutoCloseable resource) {
    return new BoundHook(
        name,
        hook,
        Optional.of(new HookRunner(name, limits, Hooks.class.getClassLoader())),
        limits.onError(),
        resource,
        metrics);
  }

  private List<BoundHook> start(PluginConfig config, List<String> unavailable) {
    try {
      RunningPlugin plugin = RunningPlugin.start(node, config, files.jars(config.name()), secrets);
      LOG.info("plugin started name={}", config.name());
      return List.of(
          new BoundHook(
              config.name(),
              plugin.plugin(),
              Optional.of(new HookRunner(config.name(), config.limits(), plugin.classes())),
              config.limits().onError(),
              plugin,
              metrics));
    } catch (IOException | RuntimeException e) {
      String reason = "plugin " + config.name() + ": " + e.getMessage();
      if (!problems.contains(reason)) {
        LOG.error("plugin unavailable, trying again name={}", config.name(), e);
      }
      unavailable.add(reason);
      return unavailable(config.name(), reason, config.limits().onError());
    }
  }

  private List<BoundHook> unavailable(String name, String reason, OnError onError) {
    return Stream.of(new UnavailablePlugin(reason), new UnavailablePlugin.Logins(reason))
        .map(hook -> new BoundHook(name, hook, Optional.empty(), onError, () -> {}, metrics))
        .toList();
  }

  private void addBuiltIn(BuiltInHook.Phase phase, List<BuiltInHook> from, List<BoundHook> to) {
    from.stream().filter(hook -> hook.phase() == phase).map(this::bind).forEach(to::add);
  }

  private BoundHook bind(BuiltInHook hook) {
    return new BoundHook(
        hook.name(),
        hook.hook(),
        hook.limits()
            .map(limits -> new HookRunner(hook.name(), limits, Hooks.class.getClassLoader())),
        hook.limits().map(HookLimits::onError).orElse(OnError.DEFER),
        hook.hook() instanceof AutoCloseable closeable ? closeable : () -> {},
        metrics);
  }

  /** Stops all hooks. Waits a little for plugins to stop. */
  @Override
  public void close() {
    closed = true;
    thread.interrupt();
    HookChain previous = chain;
    chain = HookChain.NONE;
    previous.end();
  }
}
