package io.mailraft.http.connection;

import com.linecorp.armeria.common.FlagsProvider;

/**
 * Turns off the caches of Armeria that requests fill (I13). They limit only the number of entries,
 * and an entry can hold the whole head of a request.
 */
public final class ArmeriaFlags implements FlagsProvider {
  private static final String OFF = "off";

  /** Called by Armeria's service loader. */
  public ArmeriaFlags() {}

  @Override
  public int priority() {
    return 0;
  }

  /** The timer would keep the request of a closed connection. See {@link LingeringClose}. */
  @Override
  public Long defaultHttp1ConnectionCloseDelayMillis() {
    return 0L;
  }

  @Override
  public String routeCacheSpec() {
    return OFF;
  }

  @Override
  public String routeDecoratorCacheSpec() {
    return OFF;
  }

  @Override
  public String parsedPathCacheSpec() {
    return OFF;
  }
}
