package io.mailraft.admin.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mailraft.api.AdminTokenFiles;
import io.mailraft.runtime.file.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Token that clients of the admin port must send. Each start of a node creates a new token, so a
 * token is useless after its node has stopped.
 */
public final class AdminToken implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AdminToken.class);
  private static final int BYTES = 32;

  private final String text;
  private final List<Path> files = new ArrayList<>();

  /** Creates a random token without writing it to a file. */
  AdminToken() {
    byte[] random = new byte[BYTES];
    new SecureRandom().nextBytes(random);
    this.text = HexFormat.of().formatHex(random);
  }

  /** Creates a token and writes it to the data directory, with mode 0600. */
  public static AdminToken create(Path dataDirectory) throws IOException {
    AdminToken token = new AdminToken();
    token.write(AdminTokenFiles.inDataDirectory(dataDirectory));
    return token;
  }

  /**
   * Writes the token also to the home directory of the user, where the commands look for it. A
   * failure is only logged, because the file in the data directory is sufficient.
   *
   * @param host address of the admin listener
   */
  public void publish(String host, int port) {
    for (Path file : AdminTokenFiles.inUserDirectory(host, port)) {
      try {
        write(file);
      } catch (IOException e) {
        LOG.info(
            "cannot write admin token to home directory file={} error=\"{}\"; commands need {}={}",
            file,
            e.toString(),
            AdminTokenFiles.VARIABLE,
            files.getFirst());
        return;
      }
    }
  }

  private void write(Path file) throws IOException {
    PrivateFiles.replace(file, text + "\n");
    files.add(file.toAbsolutePath());
  }

  /** Returns the value of the {@code authorization} header that clients send. */
  String authorization() {
    return "Bearer " + text;
  }

  /** Returns whether an {@code authorization} header contains this token. */
  boolean matches(@Nullable String authorization) {
    return authorization != null
        && MessageDigest.isEqual(authorization().getBytes(UTF_8), authorization.getBytes(UTF_8));
  }

  /** Deletes the files, unless another node has replaced them. */
  @Override
  public void close() {
    for (Path file : files) {
      try {
        if (Files.exists(file) && Files.readString(file).strip().equals(text)) {
          Files.delete(file);
        }
      } catch (IOException e) {
        LOG.info("cannot delete expired admin token file={} error=\"{}\"", file, e.toString());
      }
    }
  }
}
