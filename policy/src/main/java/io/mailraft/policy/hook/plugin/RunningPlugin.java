package io.mailraft.policy.hook.plugin;

import io.mailraft.config.hook.PluginConfig;
import io.mailraft.plugin.Plugin;
import io.mailraft.plugin.PluginContext;
import io.mailraft.security.secrets.StoredSecrets;
import java.io.IOException;
import java.net.MalformedURLException;
import java.net.URL;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.ServiceLoader;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Started plugin with its class loader. */
public final class RunningPlugin implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RunningPlugin.class);
  private static final Duration START_TIMEOUT = Duration.ofSeconds(30);

  private final PluginClassLoader classes;
  private final Plugin plugin;

  private RunningPlugin(PluginClassLoader classes, Plugin plugin) {
    this.classes = classes;
    this.plugin = plugin;
  }

  /** Environment of the plugin. */
  private record Context(
      String node, PluginConfig config, StoredSecrets secrets, System.Logger logger)
      implements PluginContext {
    @Override
    public Map<String, Object> settings() {
      return config.settings();
    }

    @Override
    public String secret(String name) {
      try {
        return secrets.text(name);
      } catch (IOException e) {
        throw new IllegalArgumentException(e.getMessage(), e);
      }
    }
  }

  /**
   * Loads and starts a plugin.
   *
   * @param node name of the node
   * @throws IOException if the plugin cannot be loaded or started; the message says why
   */
  public static RunningPlugin start(
      String node, PluginConfig config, List<Path> jars, StoredSecrets secrets) throws IOException {
    PluginClassLoader classes = new PluginClassLoader(config.name(), urls(jars));
    AtomicReference<AutoCloseable> loaded = new AtomicReference<>(classes);
    FutureTask<RunningPlugin> task =
        new FutureTask<>(() -> {
          Plugin plugin = provider(classes);
          start(
              plugin,
              new Context(node, config, secrets, System.getLogger("plugin." + config.name())));
          RunningPlugin running = new RunningPlugin(classes, plugin);
          loaded.set(running);
          return running;
        });
    Thread thread =
        Thread.ofPlatform()
            .daemon()
            .name("plugin-start-" + config.name())
            .unstarted(() -> run(task, loaded, config.name()));
    thread.setContextClassLoader(classes);
    thread.start();
    try {
      return task.get(START_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      classes.close();
      throw new IOException(String.valueOf(e.getCause()), e);
    } catch (TimeoutException e) {
      if (!task.cancel(true) && task.state() == Future.State.SUCCESS) {
        return task.resultNow();
      }
      throw new IOException("not started after " + START_TIMEOUT.toSeconds() + " s", e);
    } catch (InterruptedException e) {
      task.cancel(true);
      Thread.currentThread().interrupt();
      throw new IOException("the node stops", e);
    }
  }

  private static void start(Plugin plugin, Context context) throws IOException {
    try {
      plugin.start(context);
    } catch (Exception e) {
      // /readyz shows this message to everybody, and that of the plugin can repeat its settings.
      throw new IOException(
          "its start has thrown " + e.getClass().getName() + "; the log of the node has details",
          e);
    }
  }

  /** Starts a plugin, and stops it again if the node has not waited for it. */
  private static void run(
      FutureTask<RunningPlugin> task, AtomicReference<AutoCloseable> loaded, String name) {
    task.run();
    if (task.isCancelled()) {
      var _ = Thread.interrupted(); // The interrupt concerned the start only.
      try {
        Objects.requireNonNull(loaded.get()).close();
      } catch (Exception | LinkageError e) {
        LOG.warn("cannot stop plugin that started too late name={}", name, e);
      }
    }
  }

  private static URL[] urls(List<Path> jars) throws MalformedURLException {
    URL[] urls = new URL[jars.size()];
    for (int i = 0; i < urls.length; i++) {
      urls[i] = jars.get(i).toUri().toURL();
    }
    return urls;
  }

  private static Plugin provider(ClassLoader classes) throws IOException {
    List<ServiceLoader.Provider<Plugin>> providers =
        ServiceLoader.load(Plugin.class, classes).stream().toList();
    if (providers.size() != 1) {
      throw new IOException(
          "the jar must name one class in META-INF/services/"
              + Plugin.class.getName()
              + "; found "
              + providers.size());
    }
    return providers.getFirst().get();
  }

  public Plugin plugin() {
    return plugin;
  }

  public PluginClassLoader classes() {
    return classes;
  }

  /**
   * Stops the plugin and releases its classes.
   *
   * @throws IOException if the plugin has thrown an exception
   */
  @Override
  public void close() throws IOException {
    Thread current = Thread.currentThread();
    ClassLoader before = current.getContextClassLoader();
    current.setContextClassLoader(classes);
    try {
      plugin.stop();
    } catch (Exception e) {
      throw new IOException("the plugin cannot stop", e);
    } finally {
      current.setContextClassLoader(before);
      classes.close();
    }
  }
}
