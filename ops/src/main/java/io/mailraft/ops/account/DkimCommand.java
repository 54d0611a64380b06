package io.mailraft.ops.account;

import io.mailraft.api.admin.AddDkimKeyRequest;
import io.mailraft.api.admin.DkimKeyInfo;
import io.mailraft.api.admin.DkimKeysGrpc;
import io.mailraft.api.admin.RemoveDkimKeyRequest;
import io.mailraft.api.admin.RotateDkimKeysRequest;
import io.mailraft.api.admin.RotateDkimKeysResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ReasonOption;
import io.mailraft.runtime.file.FileErrors;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Manages the DKIM keys of the cluster's domains. */
@Command(
    name = "dkim",
    description = {
      "Changes the DKIM keys of a domain. \"mailraft domain add\" creates the first one, and \"mailraft domain show\" lists them. Private keys are stored encrypted and never shown.",
      "Exit status: 0; 1 if the key is unknown, if the selector is in use, or if the nodes have"
          + " different secrets keys; 2 if the input is invalid; 3 if the node cannot be reached."
    },
    synopsisSubcommandLabel = "COMMAND")
public final class DkimCommand extends AdminCommand {
  private static final int FILE_BYTES_MAX = 64 << 10;

  /** Maximum length of one string of a TXT record (RFC 1035 3.3). */
  private static final int STRING_BYTES_MAX = 255;

  private DkimCommand() {}

  /** The domain that a command concerns. */
  static final class Domain {
    @Parameters(index = "0", paramLabel = "DOMAIN", description = "Domain of the senders.")
    private String name = "";
  }

  @Command(
      name = "generate",
      description =
          "Generates a key and prints its DNS record. The key signs as soon as the record is visible.")
  int generate(
      @Mixin Domain domain,
      @Option(
              names = "--selector",
              paramLabel = "NAME",
              defaultValue = "",
              description = "Selector of the record (default: a new one with the date).")
          String selector,
      @Option(
              names = "--algorithm",
              paramLabel = "NAME",
              defaultValue = "rsa",
              description =
                  "rsa (2048 bits) or ed25519 (default: ${DEFAULT-VALUE}). Some receivers support"
                      + " only rsa, so use ed25519 in addition.")
          String algorithm)
      throws AdminException {
    AddDkimKeyRequest request =
        AddDkimKeyRequest.newBuilder()
            .setDomain(domain.name)
            .setSelector(selector)
            .setAlgorithm(algorithm)
            .build();
    return print(rpc(DkimKeysGrpc.getAddDkimKeyMethod(), request), this::printNew);
  }

  @Command(
      name = "import",
      description =
          "Imports a private key whose record is published already. The key signs at once.")
  int importKey(
      @Mixin Domain domain,
      @Parameters(index = "1", paramLabel = "SELECTOR", description = "Selector of the record.")
          String selector,
      @Parameters(
              index = "2",
              paramLabel = "FILE",
              description = "Private key in PEM format (PKCS#8 or PKCS#1); - reads standard input.")
          String file)
      throws AdminException {
    if (selector.isEmpty()) {
      throw invalid("the selector is empty");
    }
    AddDkimKeyRequest request =
        AddDkimKeyRequest.newBuilder()
            .setDomain(domain.name)
            .setSelector(selector)
            .setPrivateKey(read(file))
            .build();
    return print(
        rpc(DkimKeysGrpc.getAddDkimKeyMethod(), request),
        keys -> {
          out().println("The key signs now. Its DNS record must be:\n");
          printRecords(keys);
        });
  }

  private String read(String file) {
    try (InputStream in = file.equals("-") ? System.in : Files.newInputStream(Path.of(file))) {
      String text = new String(in.readNBytes(FILE_BYTES_MAX), StandardCharsets.UTF_8);
      if (text.isBlank()) {
        throw invalid(file + " is empty");
      }
      return text;
    } catch (IOException e) {
      throw invalid("cannot read " + file + ": " + FileErrors.text(e), e);
    }
  }

  @Command(
      name = "rotate",
      description = {
        "Generates a successor for each signing key of a domain, and prints the DNS records.",
        "The old keys sign until the new records are visible. Keep the old records for a week"
            + " after that, because receivers check delayed mail later."
      })
  int rotate(@Mixin Domain domain) throws AdminException {
    RotateDkimKeysRequest request =
        RotateDkimKeysRequest.newBuilder().setDomain(domain.name).build();
    RotateDkimKeysResponse rotated = rpc(DkimKeysGrpc.getRotateDkimKeysMethod(), request);
    output(rotated, _ -> printNew(rotated.getKeysList()));
    return 0;
  }

  @Command(
      name = "remove",
      description =
          "Deletes a key. Keep its DNS record for a week, because receivers check delayed mail later.")
  int remove(
      @Mixin Domain domain,
      @Parameters(index = "1", paramLabel = "SELECTOR", description = "Selector of the key.")
          String selector,
      @Mixin ReasonOption reason)
      throws AdminException {
    RemoveDkimKeyRequest request =
        RemoveDkimKeyRequest.newBuilder()
            .setDomain(domain.name)
            .setSelector(selector)
            .setReason(reason.text())
            .build();
    return print(
        rpc(DkimKeysGrpc.getRemoveDkimKeyMethod(), request),
        keys -> keys.forEach(key -> out().println("Removed " + key.getRecordName())));
  }

  private int print(DkimKeyInfo key, Consumer<List<DkimKeyInfo>> text) {
    output(key, _ -> text.accept(List.of(key)));
    notices(key.getNoticesList());
    return 0;
  }

  private void printNew(List<DkimKeyInfo> keys) {
    out().println("Publish this record. The key signs as soon as the record is visible in DNS.\n");
    printRecords(keys);
  }

  private void printRecords(List<DkimKeyInfo> keys) {
    keys.forEach(key -> out().println(record(key)));
  }

  /** Returns a record as in a zone file, with strings of at most 255 bytes. */
  static String record(DkimKeyInfo key) {
    StringBuilder record = new StringBuilder(key.getRecordName()).append(". IN TXT (");
    String text = key.getRecordText();
    for (int from = 0; from < text.length(); from += STRING_BYTES_MAX) {
      int to = Math.min(text.length(), from + STRING_BYTES_MAX);
      record.append(" \"").append(text, from, to).append('"');
    }
    return record.append(" )").toString();
  }
}
