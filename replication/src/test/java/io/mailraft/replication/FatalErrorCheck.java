package io.mailraft.replication;

import io.mailraft.testkit.FatalErrors;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * JUnit extension that fails a test after an uncaught {@code Error} of any thread, because such an
 * error stops a real node. Errors of periodic tasks without their own handler are included.
 *
 * <p>JUnit loads the extension in each module that uses the test classes of the queue. If tests run
 * in parallel, the next test that ends fails.
 */
public final class FatalErrorCheck
    implements BeforeAllCallback, AfterEachCallback, AfterAllCallback {
  /** Errors that no fixture checks when it is closed. */
  public static final FatalErrors ERRORS = new FatalErrors();

  private static final Logger LOG = LoggerFactory.getLogger(FatalErrorCheck.class);

  @Override
  public void beforeAll(ExtensionContext context) {
    Thread.setDefaultUncaughtExceptionHandler(FatalErrorCheck::onUncaught);
  }

  /** Follows the rules of the node's {@code FatalErrorHandler}, which this module cannot use. */
  private static void onUncaught(Thread thread, Throwable cause) {
    LOG.error("uncaught exception thread={}", thread.getName(), cause);
    ClassLoader loader = thread.getContextClassLoader();
    boolean isPlugin =
        loader != null && loader.getClass().getSimpleName().equals("PluginClassLoader");
    if (cause instanceof Error && !(cause instanceof StackOverflowError) && !isPlugin) {
      ERRORS.accept(cause);
    }
  }

  @Override
  public void afterEach(ExtensionContext context) {
    ERRORS.assertNone();
  }

  @Override
  public void afterAll(ExtensionContext context) {
    ERRORS.assertNone();
  }
}
