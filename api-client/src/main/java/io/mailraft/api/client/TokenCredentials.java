package io.mailraft.api.client;

import io.grpc.Attributes;
import io.grpc.CallCredentials;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.Status;
import io.mailraft.api.AdminTokenFiles;
import io.mailraft.api.SocketOwner;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/**
 * Call credentials that send the token of a node with each call to its admin port. The file is read
 * each time, because a node creates a new token when it starts.
 *
 * <p>The token is sent only to a process that may have it anyway: one of the user that owns the
 * file, or of this user. Any other user can listen on the port while the node is down, or on
 * another address with the same port.
 */
final class TokenCredentials extends CallCredentials {
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  /** Default data directory, relative to the working directory. */
  private static final Path DEFAULT_DATA_DIRECTORY = Path.of("data");

  private final List<Path> files;
  private final boolean checksOwner;

  /** Why the last call did not send the token; empty if it did. */
  private volatile Optional<String> fault = Optional.empty();

  private TokenCredentials(List<Path> files, boolean checksOwner) {
    this.files = files;
    this.checksOwner = checksOwner;
  }

  /**
   * @param file file of the token; if empty, the default files are tried
   * @param host address of the node's admin listener
   */
  static TokenCredentials of(Optional<Path> file, String host, int port) {
    return new TokenCredentials(
        file.map(List::of)
            .orElseGet(() ->
                Stream.concat(
                        AdminTokenFiles.inUserDirectory(host, port).stream(),
                        Stream.of(AdminTokenFiles.inDataDirectory(DEFAULT_DATA_DIRECTORY)))
                    .toList()),
        true);
  }

  /** Creates credentials that are sent to any process. */
  static TokenCredentials unchecked(Path file) {
    return new TokenCredentials(List.of(file), false);
  }

  /** Returns the first of the files that exists. */
  private Optional<Path> found() {
    return files.stream().filter(Files::exists).findFirst();
  }

  @Override
  public void applyRequestMetadata(RequestInfo request, Executor executor, MetadataApplier to) {
    executor.execute(() -> {
      Metadata headers = new Metadata();
      headers.put(AdminClient.USER, CurrentUser.name().getBytes(StandardCharsets.UTF_8));
      Optional<Path> file = found().filter(Files::isReadable);
      if (file.isPresent()) {
        try {
          fault = checksOwner ? fault(file.get(), request.getTransportAttrs()) : Optional.empty();
          // An editor can add a byte order mark to a copy of the token.
          String token = Files.readString(file.get()).replace("\uFEFF", "").strip();
          headers.put(AUTHORIZATION, "Bearer " + token);
        } catch (IOException e) {
          fault = Optional.of("cannot be verified: " + e);
        }
      }
      if (fault.isPresent()) {
        to.fail(Status.UNAUTHENTICATED);
      } else {
        // Without a token, the node rejects the call, and hint() says why.
        to.apply(headers);
      }
    });
  }

  /** Returns why the process at the other end of a connection must not get the token. */
  private static Optional<String> fault(Path file, Attributes connection) throws IOException {
    if (!(connection.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR) instanceof InetSocketAddress here)
        || !(connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress there)) {
      return Optional.of("has an unknown address");
    }
    Optional<Integer> owner = SocketOwner.of(here, there);
    int fileOwner = (Integer) Files.getAttribute(file, "unix:uid");
    if (owner.isPresent() && (owner.get() == fileOwner || owner.get() == SocketOwner.self())) {
      return Optional.empty();
    }
    return Optional.of(
        "is not the node of "
            + file
            + ": the port belongs to "
            + owner.map(user -> "user id " + user).orElse("no process of this machine")
            + ", the file to user id "
            + fileOwner
            + "; the token was not sent");
  }

  /** Returns what the user can do after a node has rejected the token. */
  String hint() {
    if (fault.isPresent()) {
      return fault.get();
    }
    String remedy =
        "; select the node by its settings (-c FILE or -d DIR), run this command as its user, or set "
            + AdminTokenFiles.VARIABLE
            + " to the file admin.token in the node's data directory";
    Optional<Path> found = found();
    if (found.isEmpty()) {
      return "requires a token, and there is no file " + files.getFirst() + remedy;
    }
    return Files.isReadable(found.get())
        ? "rejected the token in "
            + found.get()
            + ", which is another node's or an old one"
            + remedy
        : "requires the token in " + found.get() + ", which this user may not read" + remedy;
  }
}
