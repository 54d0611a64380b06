package io.mailraft.node.rig;

import io.mailraft.demo.FreePorts;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;

/** Running OpenDKIM, a milter that signs the mail of example.com. */
public final class OpenDkim implements AutoCloseable {
  private static final Path PROGRAM = Path.of("/usr/sbin/opendkim");

  private final int port = FreePorts.free(1).getFirst();
  private final KeyPair key;
  private final Process process;

  public OpenDkim(Path directory) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(2048);
    key = generator.generateKeyPair();
    Path keyFile = directory.resolve("key.pem");
    Files.writeString(
        keyFile,
        "-----BEGIN PRIVATE KEY-----\n"
            + Base64.getMimeEncoder(64, new byte[] {'\n'})
                .encodeToString(key.getPrivate().getEncoded())
            + "\n-----END PRIVATE KEY-----\n");
    Path settings = directory.resolve("opendkim.conf");
    Files.writeString(
        settings,
        """
        Socket inet:%d@127.0.0.1
        Mode s
        Domain example.com
        Selector milter
        KeyFile %s
        RequireSafeKeys no
        Canonicalization simple/simple
        InternalHosts 127.0.0.1
        Syslog no
        """
            .formatted(port, keyFile));
    process =
        new ProcessBuilder(PROGRAM.toString(), "-f", "-x", settings.toString())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("opendkim.log").toFile())
            .start();
    Await.until(Duration.ofSeconds(20), "OpenDKIM accepts connections", this::accepts);
  }

  private boolean accepts() {
    if (!process.isAlive()) {
      throw new IllegalStateException("OpenDKIM ended with status " + process.exitValue());
    }
    try (Socket socket = new Socket()) {
      socket.connect(SmtpSink.loopback(port));
      return true;
    } catch (IOException e) {
      return false; // OpenDKIM has not started yet.
    }
  }

  public int port() {
    return port;
  }

  /** Returns the texts of the DNS records that verifiers need, by name. */
  public Map<String, String> records() {
    return Map.of(
        "milter._domainkey.example.com",
        "v=DKIM1; k=rsa; p=" + Base64.getEncoder().encodeToString(key.getPublic().getEncoded()));
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
