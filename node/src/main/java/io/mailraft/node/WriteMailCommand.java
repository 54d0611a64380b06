package io.mailraft.node;

import io.mailraft.config.LoadedConfig;
import io.mailraft.node.extract.MailExtraction;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Part of {@code mailraft extract} that needs the libraries of a node. It reads the decrypted
 * backup from standard input.
 */
@Command(name = "write-mail", description = "Used by \"mailraft extract\".")
final class WriteMailCommand extends LocalCommand {
  @Option(names = "--to", paramLabel = "DIR", required = true, description = "Empty directory.")
  private Path target = Path.of("");

  @Option(names = "--key-file", paramLabel = "FILE", description = "Key for secrets.")
  private Optional<Path> keyFile = Optional.empty();

  @Option(names = "--shard", paramLabel = "NUMBER", description = "Only the mail of this shard.")
  private List<Integer> shards = new ArrayList<>();

  @Override
  int run(LoadedConfig loaded, PrintStream out, PrintStream err) throws IOException {
    new MailExtraction(loaded.config(), target, keyFile, shards, InstantSource.system())
        .run(
            new BufferedInputStream(System.in),
            out::println,
            warning -> err.println("mailraft: warning: " + warning));
    return OK;
  }
}
