package io.mailraft.policy.hook.plugin;

import java.net.URL;
import java.net.URLClassLoader;

/**
 * Class loader of one plugin. The plugin sees the JDK and {@link io.mailraft.plugin}, but not the
 * classes and libraries of the node, so that it can have other versions of these libraries.
 */
public final class PluginClassLoader extends URLClassLoader {
  private static final String API = io.mailraft.plugin.Plugin.class.getPackageName() + '.';

  PluginClassLoader(String name, URL[] jars) {
    super("plugin-" + name, jars, ClassLoader.getPlatformClassLoader());
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    return name.startsWith(API) && name.indexOf('.', API.length()) < 0
        ? PluginClassLoader.class.getClassLoader().loadClass(name)
        : super.loadClass(name, resolve);
  }

  /** Returns whether a thread was started by a plugin, directly or indirectly. */
  public static boolean isUsedBy(Thread thread) {
    return thread.getContextClassLoader() instanceof PluginClassLoader;
  }
}
