package io.mailraft.ops.command;

import java.io.IOException;
import java.io.InputStream;
import java.util.Properties;

/** Version of the build. The script {@code mailraft} runs this class without any libraries. */
final class ProgramVersion {
  private ProgramVersion() {}

  /** Prints the version. */
  public static void main(String[] args) throws IOException {
    System.out.println(text());
  }

  /** Returns the name and the version of the program. */
  static String text() throws IOException {
    Properties properties = new Properties();
    try (InputStream stream = ProgramVersion.class.getResourceAsStream("version.properties")) {
      if (stream == null) {
        throw new IOException("version.properties is missing from this build");
      }
      properties.load(stream);
    }
    return "mailraft " + properties.getProperty("version");
  }
}
