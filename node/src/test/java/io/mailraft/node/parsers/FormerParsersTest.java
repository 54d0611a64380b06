package io.mailraft.node.parsers;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.mailraft.feedback.report.FormerReports;
import io.mailraft.mail.InputException;
import io.mailraft.mail.address.AddressFieldEditor;
import io.mailraft.mail.address.AddressList;
import io.mailraft.mail.address.FormerAddressFieldEditor;
import io.mailraft.mail.address.FormerAddressList;
import io.mailraft.mail.address.FormerFromDomain;
import io.mailraft.mail.address.FromDomain;
import io.mailraft.mail.header.FormerHeaderFields;
import io.mailraft.mail.header.FormerHeaderList;
import io.mailraft.mail.header.FormerHeaderSectionFilter;
import io.mailraft.mail.header.FormerParsedHeaders;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.mail.header.HeaderSectionFilter;
import io.mailraft.mail.header.MailLibrary;
import io.mailraft.mail.header.ParsedHeaders;
import io.mailraft.mail.mime.BodyLimits;
import io.mailraft.mail.mime.ContentType;
import io.mailraft.mail.mime.FormerContentType;
import io.mailraft.mail.mime.FormerSevenBitConverter;
import io.mailraft.mail.mime.SevenBitConverter;
import io.mailraft.mail.mime.UnsendableContentException;
import io.mailraft.policy.rewriting.FormerFooters;
import jakarta.mail.internet.ParseException;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/**
 * Comparison of the parsers of header sections, addresses and Content-Type with their predecessors.
 * Addresses and accepted sections must give equal results. For malformed MIME, on which the
 * predecessors disagree with each other, the test prints the shortest differences.
 */
final class FormerParsersTest {
  private static final int ROUNDS = Integer.getInteger("mailraft.comparison.rounds", 2_000);

  private static final String[] ADDRESS = {
    "a@b.example",
    "<c@d.example>",
    "Ann ",
    "\"q\"",
    "(c)",
    "@e.example",
    "[192.0.2.1]",
    "g:",
    "\"",
    "(",
    ")",
    "<",
    ">",
    "[",
    "]",
    "\\",
    ",",
    ";",
    ":",
    "@",
    ".",
    " ",
    " ",
    "\t",
    "a",
    "\u00e9",
    "=?",
    "?=",
    "=?utf-8?q?",
    "=?utf-8?b?YUBi?=",
    "=40",
    "\u2003",
    "\uff20",
    "\r\n ",
    ", ",
    "((((((((",
    "))))))))"
  };
  private static final String[] SECTION = {
    "From: a@b.example\r\n",
    "To: c@d.example\r\n",
    "Bcc: x\r\n",
    "Subject",
    "from",
    "Date",
    "Received",
    "X-Sending-Zone",
    "X-Mailraft-Tag",
    "List-Id",
    ":",
    ": ",
    "\r\n",
    "\r\n",
    "\r\n ",
    " ",
    "\t",
    "a",
    "\n",
    "\r",
    "\u00c3\u00a9",
    "\u00fc",
    "\013",
    "\177",
    "\0",
    "From a@b Sat Jan  3 01:05:34 2026\r\n"
  };
  private static final String[] TYPES = {
    "multipart/mixed", "Multipart / Signed", "text/plain", "text/html", "a", "/", ""
  };
  private static final String[] PARAMETER = {
    "; boundary=b",
    "; boundary=\"c d\"",
    "; charset=utf-8",
    "; name=x",
    "; boundary*0=e",
    "; boundary*1=f",
    "; name*=utf-8''%41",
    ";",
    " ",
    "=",
    "\"",
    "(",
    ")",
    "(c)",
    "\\",
    "x",
    "/",
    "\u00fc",
    "; Boundary = "
  };
  private static final String[] LINES = {
    "--b",
    "--b",
    "--b--",
    "--c",
    "--c--",
    "--b ",
    "",
    "",
    "",
    "Gr\u00fc\u00dfe",
    "text",
    " folded",
    "Content-Type: multipart/mixed; boundary=c",
    "Content-Type: text/html; charset=iso-8859-1",
    "Content-Type: message/rfc822",
    "Content-Type: message/delivery-status\r\n",
    "Content-Type: message/feedback-report\r\n",
    "Content-Transfer-Encoding: 8bit",
    "Content-Transfer-Encoding: quoted-printable",
    "Content-MD5: x",
    "Content-Disposition: attachment",
    "Action: failed",
    "Status: 5.1.1",
    "Final-Recipient: rfc822; a@b.example",
    "Feedback-Type: not-spam"
  };

  private final Map<String, Integer> counts = new TreeMap<>();
  private final Map<String, TreeSet<String>> shortest = new TreeMap<>();

  @FuzzTest
  void any_input_has_the_former_result(byte[] input) {
    addresses(new String(input, UTF_8));
    acceptedSection(input);
  }

  @Test
  void generated_inputs_have_the_former_results() throws Exception {
    MailLibrary.configure();
    Random random = new Random(1);
    for (int round = 0; round < ROUNDS; round++) {
      addresses(generate(random, ADDRESS, 14, ""));
      String section = generate(random, SECTION, 14, "");
      acceptedSection(section.getBytes(ISO_8859_1));
      rawSection(section);
      contentType(TYPES[random.nextInt(TYPES.length)] + generate(random, PARAMETER, 5, ""));
      if (round % 4 == 0) {
        multipart("--b\r\n" + generate(random, LINES, 12, "\r\n"));
      }
    }
    counts.forEach(
        (name, count) ->
            System.out.println(
                "DIFFERENT "
                    + name
                    + ": "
                    + count
                    + "\n  "
                    + String.join("\n  ", shortest.get(name))));
  }

  private static String generate(Random random, String[] pieces, int max, String end) {
    StringBuilder text = new StringBuilder();
    for (int i = random.nextInt(max + 1); i > 0; i--) {
      text.append(pieces[random.nextInt(pieces.length)]).append(end);
    }
    return text.toString();
  }

  private static void same(Object input, Object former, Object present) {
    if (!former.equals(present)) {
      assertThat(present).as("%s", input).isEqualTo(former);
    }
  }

  private void note(String name, String input, Object former, Object present) {
    if (!former.equals(present)) {
      counts.merge(name, 1, Integer::sum);
      TreeSet<String> examples =
          shortest.computeIfAbsent(name, _ -> new TreeSet<>(Comparator.comparing(String::length)));
      examples.add(
          (input + "  WAS " + former + "  IS " + present)
              .replace("\r\n", "|")
              .replace("\n", "\\n")
              .replace("\r", "\\r")
              .replace("\0", "\\0"));
      if (examples.size() > 7) {
        examples.pollLast();
      }
    }
  }

  /** Returns a result, or the reason of the refusal without the excerpt of the input. */
  private static Object result(Callable<?> call) {
    try {
      return call.call();
    } catch (InputException | UnsendableContentException e) {
      String text = String.valueOf(e.getMessage());
      return text.contains("is not an address") || text.contains("cannot receive mail")
          ? "invalid address"
          : text.contains(" in '") ? text.substring(0, text.indexOf(" in '")) : text;
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  private static void addresses(String text) {
    same(text, FormerFromDomain.of(text), FromDomain.of(text));
    same(text, FormerFromDomain.all(text), FromDomain.all(text));
    same(
        text,
        result(() -> FormerAddressList.parse("to", text)),
        result(() -> AddressList.parse("to", text)));
    Function<String, Optional<String>> mark = address -> Optional.of("{" + address + "}");
    same(
        text, FormerAddressFieldEditor.replace(text, mark), AddressFieldEditor.replace(text, mark));
  }

  private static void acceptedSection(byte[] content) {
    // Listeners allow only CRLF. The former parsers disagreed on a fold with a bare LF.
    String input = new String(content, ISO_8859_1).replace("\r\n", "\n").replace("\n", "\r\n");
    byte[] bytes = ("Message-ID: <a@b>\r\n" + input).getBytes(ISO_8859_1);
    FormerHeaderSectionFilter former = new FormerHeaderSectionFilter(1 << 20);
    HeaderSectionFilter present = new HeaderSectionFilter(1 << 20);
    same(input, former.accept(bytes, 0, bytes.length), present.accept(bytes, 0, bytes.length));
    FormerParsedHeaders was = former.seal("example.com", Instant.EPOCH);
    ParsedHeaders is = present.seal("example.com", Instant.EPOCH);
    Set<String> names = Set.of("from", "list-id", "a");
    same(
        input,
        List.of(
            former.bytes(),
            former.exceeded().toString(),
            former.automatic(),
            former.receivedHeaders(),
            former.fields().fields(),
            ByteBuffer.wrap(former.fields().bytes()),
            was.subject(),
            was.fromDomain(),
            was.sendingZone(),
            was.tags(),
            was.values("from"),
            was.values(names)),
        List.of(
            present.bytes(),
            present.exceeded().toString(),
            present.automatic(),
            present.receivedHeaders(),
            present.fields().fields(),
            ByteBuffer.wrap(present.fields().bytes()),
            is.subject(),
            is.fromDomain(),
            is.sendingZone(),
            is.tags(),
            is.values("from"),
            is.values(names)));
    byte[] stored = new byte[present.section().remaining() - 2];
    present.section().get(stored);
    same(input, offsets(FormerHeaderFields.parse(stored)), offsets(HeaderFields.parse(stored)));
    same(
        input,
        lines(FormerHeaderList.parse(stored, stored.length)),
        lines(HeaderFields.parse(stored)));
  }

  private static List<String> offsets(FormerHeaderFields fields) {
    return fields.fields().stream()
        .map(field -> field.name() + " " + field.start() + " " + field.value() + " " + field.end())
        .toList();
  }

  private static List<String> offsets(HeaderFields fields) {
    List<String> found = new ArrayList<>();
    fields.forEach(
        field ->
            found.add(
                field.lowerCaseName()
                    + " "
                    + field.start()
                    + " "
                    + field.valueStart()
                    + " "
                    + field.end()));
    return found;
  }

  private static List<String> lines(FormerHeaderList fields) {
    return fields.lines().stream()
        .map(line -> line.key() + "=" + line.value() + "=" + line.line())
        .toList();
  }

  private static List<String> lines(HeaderFields fields) {
    List<String> found = new ArrayList<>();
    fields.forEach(
        field -> found.add(field.lowerCaseName() + "=" + field.value() + "=" + field.line()));
    return found;
  }

  /** Compares sections that no filter has seen. Only invalid names and empty lines may matter. */
  private void rawSection(String text) {
    String lined = "\n" + text.replace("\r\n", "\n");
    if (lined.contains("\n\n")) {
      return; // The former parsers got sections without the empty line.
    }
    byte[] bytes = text.getBytes(ISO_8859_1);
    HeaderFields present = HeaderFields.parse(bytes);
    FormerHeaderFields former = FormerHeaderFields.parse(bytes);
    List<String> valid = new ArrayList<>(offsets(former));
    for (int i = valid.size() - 1; i >= 0; i--) {
      FormerHeaderFields.Field field = former.fields().get(i);
      if (!text.substring(field.start(), field.value()).matches("[!-9;-~]+[ \t]*:")) {
        valid.remove(i);
      }
    }
    same(text, valid, offsets(present));
    note("part: from", text, former.has("from"), present.has("from"));
    note(
        "envelope: from",
        text,
        FormerHeaderList.parse(bytes, bytes.length).value("from"),
        present.value("from"));
  }

  private void contentType(String text) {
    byte[] field = ("Content-Type: " + text + "\r\n").getBytes(ISO_8859_1);
    ContentType is = ContentType.of(HeaderFields.parse(field));
    FormerContentType was = FormerContentType.of(FormerHeaderFields.parse(field));
    String form =
        (is.wellFormed() ? "well-formed" : "malformed") + (text.contains("*") ? " 2231" : "");
    note("7-bit type, " + form, text, was.type() + "/" + was.subtype(), is.mediaType());
    note(
        "7-bit boundary, " + form,
        text,
        was.type().equals("multipart") ? was.boundary() : "",
        is.type().equals("multipart") ? is.boundary() : "");
    try {
      var library = new jakarta.mail.internet.ContentType(text);
      note("library accepts", text, true, is.wellFormed());
      boolean repeated =
          text.toLowerCase(Locale.ROOT).split("; boundary", -1).length > 2
              || text.split("; name", -1).length > 2
              || text.split("; charset", -1).length > 2;
      note(
          "library, " + (repeated ? "repeated" : form),
          text,
          Arrays.asList(
              library.getBaseType().toLowerCase(Locale.ROOT),
              library.getParameter("boundary"),
              library.getParameter("charset"),
              Objects.nonNull(library.getParameter("name"))),
          Arrays.asList(
              is.mediaType(),
              is.parameter("boundary").orElse(null),
              is.parameter("charset").orElse(null),
              is.parameter("name").isPresent()));
    } catch (ParseException e) {
      note("library refuses", text, false, is.wellFormed());
    }
  }

  private void multipart(String body) throws Exception {
    byte[] header = "Content-Type: multipart/mixed; boundary=b\r\n".getBytes(ISO_8859_1);
    byte[] bytes = body.getBytes(ISO_8859_1);
    boolean inHeader = false;
    boolean enclosing = false;
    boolean malformed = false;
    for (String line : body.lines().toList()) {
      malformed |= inHeader && !line.isEmpty() && !line.contains(":");
      enclosing |= inHeader && line.endsWith("rfc822");
      inHeader =
          line.isEmpty() ? enclosing : inHeader || (line.startsWith("--") && !line.endsWith("--"));
      enclosing &= !line.isEmpty();
    }
    String form = malformed || inHeader ? ", malformed header of a part" : "";
    BodyLimits limits = new BodyLimits(false, false);
    note(
        "conversion" + form,
        body,
        result(
            () -> {
              ByteArrayOutputStream out = new ByteArrayOutputStream();
              var converter =
                  FormerSevenBitConverter.begin(
                      FormerHeaderFields.parse(header), limits, new ByteArrayOutputStream());
              converter.write(bytes, 0, bytes.length, out);
              converter.end(out);
              return out.toString(ISO_8859_1);
            }),
        result(
            () -> {
              ByteArrayOutputStream out = new ByteArrayOutputStream();
              var converter =
                  SevenBitConverter.begin(
                      HeaderFields.parse(header), limits, new ByteArrayOutputStream());
              converter.write(bytes, 0, bytes.length, out);
              converter.end(out);
              return out.toString(ISO_8859_1);
            }));
    List<String> footers = FormerFooters.both(bytes);
    note("footer" + form, body, footers.getFirst(), footers.getLast());
    List<String> reports =
        FormerReports.both((new String(header, ISO_8859_1) + "\r\n" + body).getBytes(ISO_8859_1));
    note("report" + form, body, reports.getFirst(), reports.getLast());
  }
}
