package io.mailraft.ops.command;

import java.io.IOException;
import picocli.CommandLine;

/** Version of the build. */
public final class VersionProvider implements CommandLine.IVersionProvider {
  @Override
  public String[] getVersion() throws IOException {
    return new String[] {ProgramVersion.text()};
  }
}
