package io.mailraft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.node.ListenerCertificate;
import io.mailraft.delivery.tls.ClientCertificate;
import io.mailraft.demo.PeerCertificate;
import io.mailraft.replication.raft.auth.PeerCertificates;
import io.mailraft.runtime.file.PrivateFiles;
import io.mailraft.runtime.tls.Authorities;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.UsersFile;
import io.mailraft.security.auth.TlsIdentity;
import io.mailraft.security.secrets.SecretsKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Files as editors save them, and as people paste them, give the result of a clean file. */
class SavedFilesTest {
  private static PeerCertificate clean;

  @TempDir private Path directory;

  @SuppressWarnings("ImmutableEnumChecker") // The functions have no state.
  enum Form {
    BYTE_ORDER_MARK(text -> "\uFEFF" + text),
    WINDOWS(text -> "\uFEFF" + text.replace("\n", "\r\n")),
    TRAILING_SPACES(text -> text.replace("\n", " \t\n")),
    INDENTED(text -> text.indent(4)),
    EMPTY_LINES(text -> text.replace("\n", "\n\n")),
    NO_LAST_LINE_END(String::strip);

    private final UnaryOperator<String> change;

    Form(UnaryOperator<String> change) {
      this.change = change;
    }
  }

  @BeforeAll
  static void createCertificate(@TempDir Path shared) throws Exception {
    clean = PeerCertificate.make(shared, List.of("mail.example.com"));
  }

  private Path save(String name, Form form, String text) throws IOException {
    PrivateFiles.replace(directory.resolve(name), form.change.apply(text));
    return directory.resolve(name);
  }

  @ParameterizedTest
  @EnumSource
  void certificates_and_keys(Form form) throws Exception {
    List<Certificate> expected = Authorities.read(clean.certificate());
    Path certificate = save("certificate", form, Files.readString(clean.certificate()));
    Path key = save("key", form, Files.readString(clean.key()));
    assertThat(TlsIdentity.check(new ListenerCertificate.Files(certificate, key)))
        .isEqualTo(expected.getFirst());
    assertThat(Authorities.read(certificate)).isEqualTo(expected);
    assertThat(PeerCertificates.certificates(certificate)).isEqualTo(expected);
    String both = Files.readString(certificate) + Files.readString(key);
    assertThat(ClientCertificate.parse(both).chain()).isEqualTo(expected);
  }

  @ParameterizedTest
  @EnumSource
  void users_and_the_key_for_secrets(Form form) throws Exception {
    String hash = "$2y$10$" + "a".repeat(21) + "e" + "a".repeat(31);
    assertThat(new UsersFile(save("users", form, "ada:" + hash + "\n")).accounts())
        .extracting(Account::name)
        .containsExactly("ada");
    assertThat(SecretsKey.openExisting(save("key", form, "ab".repeat(32) + "\n"))).isNotNull();
  }
}
