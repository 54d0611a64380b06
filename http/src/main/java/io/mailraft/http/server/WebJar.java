package io.mailraft.http.server;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;

/**
 * Jar with the files of a JavaScript library (webjars.org). Also reads other files of the class
 * path.
 */
public final class WebJar {
  private final String name;
  private final String version;

  /**
   * @param group group of the jar in Maven
   * @param name name of the library, and of the jar
   */
  public WebJar(String group, String name) {
    this.name = name;
    Properties jar = new Properties();
    try (InputStream in = open("META-INF/maven/" + group + "/" + name + "/pom.properties")) {
      jar.load(in);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the jar of " + name, e);
    }
    this.version = jar.getProperty("version", "");
  }

  /**
   * Returns a file of the library.
   *
   * @param path path in the library, like {@code dist/preact.module.js}
   */
  public byte[] file(String path) {
    return resource("META-INF/resources/webjars/" + name + "/" + version + "/" + path);
  }

  /** Returns a file of the class path. */
  public static byte[] resource(String path) {
    try (InputStream in = open(path)) {
      return in.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read a resource file", e);
    }
  }

  private static InputStream open(String path) throws IOException {
    InputStream in = WebJar.class.getClassLoader().getResourceAsStream(path);
    if (in == null) {
      throw new IOException("missing resource file " + path);
    }
    return in;
  }
}
