package io.mailraft.ops.account;

import com.google.protobuf.ByteString;
import io.mailraft.api.admin.CheckDomainRequest;
import io.mailraft.api.admin.CheckDomainResponse;
import io.mailraft.api.admin.CheckFinding;
import io.mailraft.api.admin.DomainsGrpc;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.runtime.file.FileErrors;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Checks a sender domain against the published requirements of large receivers. */
@Command(
    name = "check",
    description = {
      "Checks whether mail of a domain meets the published requirements of large receivers: reverse"
          + " DNS and HELO name of each source, SPF of the envelope, DKIM, DMARC and MX. Each line says what"
          + " receivers do and which record to publish.",
      "Exit status: 0; 1 if a check failed, 2 if the command line is wrong, 3 if the node cannot be"
          + " reached."
    })
public final class CheckCommand extends AdminCommand implements Callable<Integer> {
  /** Limit of the header section, in bytes. */
  private static final int HEADER_BYTES_MAX = 256 << 10;

  @Parameters(index = "0", paramLabel = "DOMAIN", description = "Domain of the sender.")
  private String domain = "";

  @Option(
      names = "--message",
      paramLabel = "FILE",
      description =
          "Also check the header of this message for the fields that bulk senders need, such as"
              + " one-click unsubscribe.")
  private @Nullable Path message;

  @Override
  public Integer call() throws AdminException {
    CheckDomainRequest.Builder request = CheckDomainRequest.newBuilder().setDomain(domain);
    if (message != null) {
      request.setHeader(header(message));
    }
    CheckDomainResponse response = rpc(DomainsGrpc.getCheckDomainMethod(), request.build());
    output(response, out -> print(response, out));
    return response.getFailed() ? ExitStatus.FAILED : 0;
  }

  /** Reads the header section of a message, up to the first empty line. */
  private ByteString header(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] begin = in.readNBytes(HEADER_BYTES_MAX);
      int end = 0;
      while (end < begin.length && !endsAt(begin, end)) {
        end++;
      }
      return ByteString.copyFrom(begin, 0, end);
    } catch (IOException e) {
      throw invalid("cannot read " + file + ": " + FileErrors.text(e), e);
    }
  }

  private static boolean endsAt(byte[] text, int at) {
    return text[at] == '\n'
        && (at + 1 == text.length
            || text[at + 1] == '\n'
            || (text[at + 1] == '\r' && at + 2 < text.length && text[at + 2] == '\n'));
  }

  /** Prints each finding with its remedy, and the number of failures. */
  public static void print(CheckDomainResponse response, PrintWriter out) {
    int failed = 0;
    for (CheckFinding finding : response.getFindingsList()) {
      failed += finding.getStatus().equals("fail") ? 1 : 0;
      out.println(
          ConsoleText.printable(
              "%-5s %-12s %s"
                  .formatted(
                      finding.getStatus().toUpperCase(Locale.ROOT),
                      finding.getTopic(),
                      finding.getText())));
      line(out, finding.getConsequence());
      line(out, finding.getRemedy().isEmpty() ? "" : "remedy: " + finding.getRemedy());
    }
    out.println();
    out.println(
        ConsoleText.printable(
            response.getDomain()
                + ": "
                + (failed == 0
                    ? "no check failed"
                    : failed + " of " + response.getFindingsCount() + " checks failed")));
  }

  private static void line(PrintWriter out, String text) {
    if (!text.isEmpty()) {
      out.println(ConsoleText.printable(" ".repeat(19) + text));
    }
  }
}
