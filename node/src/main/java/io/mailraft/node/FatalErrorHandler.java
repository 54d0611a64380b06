package io.mailraft.node;

import io.mailraft.policy.hook.plugin.PluginClassLoader;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handler for uncaught exceptions of all threads.
 *
 * <p>An {@code Error} stops the node: the state of the thread's work is unknown, and a node without
 * one of its threads could still answer its peers but do nothing. An exception or a stack overflow
 * can be caused by the input of one client, and ends only the thread of that client. Threads that
 * the node needs catch exceptions themselves and continue. If memory runs out, the JVM exits at
 * once, because the start script sets the option for that. Threads of plugins never stop the node.
 *
 * @param onFatalError called with errors after which the node must stop
 */
record FatalErrorHandler(Consumer<Throwable> onFatalError)
    implements Thread.UncaughtExceptionHandler {
  private static final Logger LOG = LoggerFactory.getLogger(FatalErrorHandler.class);

  @Override
  public void uncaughtException(Thread thread, Throwable cause) {
    LOG.error("uncaught exception thread={}", thread.getName(), cause);
    if (PluginClassLoader.isUsedBy(thread)) {
      return;
    }
    if (cause instanceof Error && !(cause instanceof StackOverflowError)) {
      onFatalError.accept(cause);
    }
  }
}
