package io.mailraft.security.secrets;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.secrets.SealedSecret;
import io.mailraft.api.secrets.WrappedKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SecretsKeyTest {
  @TempDir private Path directory = Path.of("");

  @Test
  void a_secret_can_be_read_with_its_name_and_key_only() throws Exception {
    SecretsKey key = SecretsKey.open(directory.resolve("key"));
    SealedSecret sealed = key.seal("relay", "s3cret".getBytes(UTF_8));
    assertThat(sealed.toString()).doesNotContain("s3cret");
    SecretsKey again = SecretsKey.open(directory.resolve("key"));
    assertThat(again.open("relay", sealed)).asString(UTF_8).isEqualTo("s3cret");
    assertThat(key.seal("relay", "s3cret".getBytes(UTF_8))).isNotEqualTo(sealed);
    assertThatThrownBy(() -> again.open("other", sealed))
        .isInstanceOf(IOException.class)
        .hasMessage("other is damaged");
    SecretsKey other = SecretsKey.open(directory.resolve("other"));
    assertThatThrownBy(() -> other.open("relay", sealed))
        .hasMessageContaining(key.fingerprint())
        .hasMessageContaining(other.fingerprint());
  }

  @Test
  void a_created_file_is_private_and_invalid_files_are_refused() throws Exception {
    Path file = directory.resolve("new/key");
    var _ = SecretsKey.open(file);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw----r--"));
    assertThatThrownBy(() -> SecretsKey.open(file)).hasMessageContaining("chmod 600 " + file);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    Files.writeString(file, "hunter2");
    assertThatThrownBy(() -> SecretsKey.open(file))
        .hasMessageContaining("openssl rand -hex 32")
        .hasMessageNotContaining("hunter2")
        .hasNoCause();
  }

  @Test
  void a_new_key_needs_the_private_key_of_its_receiver_and_old_secrets_stay_readable()
      throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(256);
    KeyPair receiver = generator.generateKeyPair();
    SecretsKey key = SecretsKey.open(directory.resolve("key"));
    String old = key.fingerprint();
    SealedSecret before = key.seal("relay", "s3cret".getBytes(UTF_8));
    SecretsKey next = key.generate();
    WrappedKey wrapped = next.wrap(receiver.getPublic(), "n2");
    assertThatThrownBy(() -> key.add(wrapped, generator.generateKeyPair().getPrivate(), "n2"))
        .isInstanceOf(IOException.class);

    key.add(wrapped, receiver.getPrivate(), "n2");
    key.add(wrapped, receiver.getPrivate(), "n2");
    assertThat(SecretsKey.open(key.file()).fingerprints()).containsExactly(old, next.fingerprint());
    key.use(next.fingerprint());
    SecretsKey restarted = SecretsKey.open(key.file());
    assertThat(restarted.fingerprints()).containsExactly(next.fingerprint(), old);
    assertThat(restarted.open("relay", before)).asString(UTF_8).isEqualTo("s3cret");
    assertThat(restarted.seal("relay", new byte[1]).getSecretsKey()).isEqualTo(next.fingerprint());
  }
}
