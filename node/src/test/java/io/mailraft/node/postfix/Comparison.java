package io.mailraft.node.postfix;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.node.rig.TestNode;
import io.mailraft.testkit.KnownDifferences;
import io.mailraft.testkit.PostfixProcess;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Gives Postfix and a node the same input, and compares their replies and what they send. */
final class Comparison {
  /** Header section and empty line of the usual message. */
  static final String HEADER =
      "From: ann@example.com\r\nTo: bob@example.net\r\nSubject: Test\r\n\r\n";

  private static final int PARALLEL = 6;
  private static final Pattern QUEUED = Pattern.compile("^250 .*Ok: .*queued as (\\w+)");
  private static final Pattern OWN_FIELDS =
      Pattern.compile(
          "(?im)^(Received: from [^\r]*\r\n\\s+by relay\\S*|Received: from [^\r]*\r\n(?:[ \t][^\r]*\r\n)+?\\s+by |Message-ID:|Date:)[^\r]*\r\n([ \t][^\r]*\r\n)*");

  private final Queue<Received> arrived = new ConcurrentLinkedQueue<>();

  /**
   * Dialogue of a client. One character stands for one byte.
   *
   * @param name see {@link KnownDifferences}
   * @param steps texts that each get one reply. The one after DATA is sent only after 354.
   */
  record Case(String name, List<String> steps) {
    /** Returns a case that sends one message. The content must be dot-stuffed. */
    static Case of(
        String name, String hello, String mail, List<String> recipients, String content) {
      List<String> steps = new ArrayList<>();
      Stream.concat(Stream.of(hello, mail), recipients.stream())
          .filter(command -> !command.isEmpty())
          .forEach(command -> steps.add(command + "\r\n"));
      steps.add("DATA\r\n");
      steps.add(content + ".\r\n");
      return new Case(name, steps);
    }
  }

  /** Waits for the first attempt of a message. */
  @FunctionalInterface
  private interface Outcomes {
    SortedSet<String> of(String id) throws InterruptedException, TimeoutException;
  }

  /** What is compared of the replies. */
  enum Replies {
    /** The first digit of each. */
    EACH,
    /** The first digit of the first refusal, which a milter can cause at different commands. */
    FIRST_REFUSAL
  }

  /** Starts a node with the same name as Postfix. */
  static TestNode startNode(Path directory, String settings) throws Exception {
    return TestNode.in(directory)
        .smtp("name: first, hostname: relay.example.com, auth: { required: false }")
        .http("auth: { required: false, anyDomain: false }, anonymous: [send, read, operate]")
        .start(settings);
  }

  /** Starts a sink whose mail is compared. */
  SmtpSink sink(SinkScript script) throws IOException {
    return SmtpSink.start(SmtpSink.Options.of(arrived::add).withScript(script));
  }

  /** Runs all cases, and checks the differences against a section of the documentation. */
  void run(String section, List<Case> cases, Replies replies, PostfixProcess postfix, TestNode node)
      throws Exception {
    KnownDifferences differences = new KnownDifferences(section);
    AtomicInteger delivered = new AtomicInteger();
    try (ExecutorService threads = Executors.newFixedThreadPool(PARALLEL)) {
      List<Future<?>> runs = new ArrayList<>();
      for (Case each : cases) {
        runs.add(
            threads.submit(() -> {
              String expected = observe(each, replies, postfix.port(), postfix::outcomes);
              delivered.addAndGet(expected.contains("[delivered]") ? 1 : 0);
              differences.compare(
                  each.name(),
                  expected,
                  observe(each, replies, node.smtp().port(), node::outcomes));
              return each;
            }));
      }
      for (Future<?> run : runs) {
        run.get();
      }
    }
    System.out.printf(
        "%s: cases=%d deliveredByPostfix=%d%n", section, cases.size(), delivered.get());
    assertThat(String.join("\n", differences.problems())).isEmpty();
    // Two relays that refuse everything would be equal, too.
    assertThat(delivered.get()).isGreaterThan(cases.size() / 4);
  }

  private String observe(Case each, Replies compared, int port, Outcomes outcomes)
      throws InterruptedException {
    List<String> replies = new ArrayList<>();
    StringBuilder sent = new StringBuilder();
    try {
      talk(each.steps(), port, replies);
      for (String reply : replies) {
        Matcher queued = QUEUED.matcher(reply);
        if (queued.find()) {
          sent.append(outcomes.of(queued.group(1))).append(messages(queued.group(1)));
        }
      }
    } catch (IOException | TimeoutException e) {
      throw new AssertionError(each.name() + " at port " + port + " after " + replies, e);
    }
    Stream<String> classes = replies.stream().map(reply -> reply.substring(0, 1));
    return (compared == Replies.EACH
                ? classes
                : classes.filter(digit -> digit.compareTo("4") >= 0).limit(1))
            .collect(Collectors.joining())
        + " "
        + shortened(sent.toString());
  }

  /** Collects the last lines of the replies, also of unexpected ones. */
  private static void talk(List<String> steps, int port, List<String> replies) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      BufferedReader in =
          new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
      boolean isOpen = read(in, replies);
      for (int i = 0; i < steps.size() && isOpen; i++) {
        socket.getOutputStream().write(steps.get(i).getBytes(ISO_8859_1));
        isOpen = read(in, replies) && !replies.getLast().matches("[24]21.*");
        i +=
            isOpen
                    && steps.get(i).strip().equalsIgnoreCase("DATA")
                    && !replies.getLast().startsWith("354")
                ? 1
                : 0;
      }
      if (isOpen) {
        socket.getOutputStream().write("QUIT\r\n".getBytes(ISO_8859_1));
      }
      while (isOpen) {
        isOpen = read(in, replies) && !replies.getLast().startsWith("221");
      }
    }
  }

  private static boolean read(BufferedReader in, List<String> replies) throws IOException {
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      if (!line.startsWith("-", 3)) {
        return replies.add(line);
      }
    }
    return false;
  }

  /** Returns envelope and content of what has arrived, without the fields that each relay adds. */
  private String messages(String id) {
    Map<String, SortedSet<String>> recipients = new TreeMap<>();
    Pattern stamp = Pattern.compile("\\sid " + id + "\\b");
    for (Received message : arrived) {
      String content = new String(message.content(), ISO_8859_1);
      int end = content.indexOf("\r\n\r\n") + 2;
      String header = end < 2 ? content : content.substring(0, end);
      if (stamp.matcher(header).find()) {
        String body = end < 2 ? "" : content.substring(end + 2);
        recipients
            .computeIfAbsent(
                message.mailFrom()
                    + " "
                    + OWN_FIELDS.matcher(header).replaceAll("")
                    + "\r\n"
                    + body,
                _ -> new TreeSet<>())
            .addAll(message.recipients());
      }
    }
    return recipients.toString().replace("\r\n", "|").replace("\r", "<CR>").replace("\n", "<LF>");
  }

  /** Keeps the report readable. The hash stands for the rest. */
  private static String shortened(String text) {
    return text.length() < 400
        ? text
        : text.substring(0, 300) + "... " + text.length() + " characters, hash " + text.hashCode();
  }
}
