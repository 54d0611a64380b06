package io.mailraft.node.rig;

import io.mailraft.demo.FreePorts;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Running rspamd, which does what the headers of a message say. */
public final class Rspamd implements AutoCloseable {
  private static final Path PROGRAM = Path.of("/usr/bin/rspamd");

  private final int port = FreePorts.free(1).getFirst();
  private final Process process;

  public Rspamd(Path directory) throws Exception {
    Files.writeString(directory.resolve("domains"), "com\nnet\n");
    Files.writeString(directory.resolve("rules.lua"), resource("rules.lua"));
    Path settings = directory.resolve("rspamd.conf");
    Files.writeString(
        settings,
        resource("rspamd.conf")
            .replace("$DIRECTORY", directory.toString())
            .replace("$PORT", String.valueOf(port)));
    List<String> command = new ArrayList<>(List.of(PROGRAM.toString(), "-f", "-c"));
    command.add(settings.toString());
    // Without this option, rspamd refuses to run as root.
    command.add("--insecure");
    process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("rspamd.log").toFile())
            .start();
    Await.until(Duration.ofSeconds(30), "rspamd accepts connections", this::accepts);
  }

  private static String resource(String name) throws IOException {
    try (InputStream file =
        Objects.requireNonNull(Rspamd.class.getResourceAsStream("scan/" + name))) {
      return new String(file.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private boolean accepts() {
    if (!process.isAlive()) {
      throw new IllegalStateException("rspamd ended with status " + process.exitValue());
    }
    try (Socket socket = new Socket()) {
      socket.connect(SmtpSink.loopback(port));
      return true;
    } catch (IOException e) {
      return false; // rspamd has not started yet.
    }
  }

  public String url() {
    return "http://127.0.0.1:" + port;
  }

  /** Ends rspamd and its workers. */
  @Override
  public void close() {
    List<ProcessHandle> workers = process.descendants().toList();
    process.destroy();
    process.onExit().join();
    workers.forEach(ProcessHandle::destroyForcibly);
  }
}
