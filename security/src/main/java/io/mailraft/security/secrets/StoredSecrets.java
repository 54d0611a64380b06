package io.mailraft.security.secrets;

import io.mailraft.config.hook.SecretHeaders;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** Stored secrets, for the requests of a node to applications. Calls read the database. */
@FunctionalInterface
public interface StoredSecrets {
  /**
   * Returns a secret; empty if there is none with this name.
   *
   * @throws IOException if this node cannot read it
   */
  Optional<byte[]> get(String name) throws IOException;

  /**
   * Returns a secret as text.
   *
   * @throws IOException if the secret does not exist or cannot be read
   */
  default String text(String name) throws IOException {
    Optional<byte[]> secret = get(name);
    if (secret.isEmpty()) {
      throw new IOException(
          "secret "
              + name
              + " does not exist; store it with: "
              + ShellCommand.of("mailraft secret set %s", name));
    }
    return new String(secret.get(), StandardCharsets.UTF_8);
  }

  /**
   * Returns the values of header fields by their names.
   *
   * @throws IOException if a secret is missing or no valid value; the message has only its name
   */
  default Map<String, String> values(SecretHeaders headers) throws IOException {
    Map<String, String> values = new LinkedHashMap<>();
    for (Map.Entry<String, String> field : headers.secrets().entrySet()) {
      String value = text(field.getValue()).strip();
      // HTTP clients would refuse the value with an exception that contains it.
      if (value.isEmpty() || !value.chars().allMatch(c -> c >= ' ' && c <= '~')) {
        throw new IOException(
            "secret %s is no value for the header field %s; store one line of printable ASCII"
                .formatted(field.getValue(), field.getKey()));
      }
      values.put(field.getKey(), value);
    }
    return values;
  }
}
