package io.mailraft.node.postfix;

import static io.mailraft.node.postfix.Comparison.HEADER;
import static io.mailraft.node.rig.TestNode.PASSWORD;
import static io.mailraft.node.rig.TestNode.account;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.Role;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.node.postfix.Comparison.Case;
import io.mailraft.node.rig.TestNode;
import io.mailraft.testkit.PostfixProcess;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What Postfix accepts from a client, a node accepts, and both send the same. */
@Needs({Prerequisite.ROOT, Prerequisite.POSTFIX, Prerequisite.SASL})
final class PostfixClientsTest {
  private static final String EHLO = "EHLO client.example";
  private static final String MAIL = "MAIL FROM:<ann@example.com>";
  private static final String RCPT = "RCPT TO:<bob@example.net>";
  private static final String MESSAGE = HEADER + "Text\r\n";

  private final List<Case> cases = new ArrayList<>();

  @Test
  void the_differences_are_those_in_the_documentation(@TempDir Path ours, @TempDir Path theirs)
      throws Exception {
    greetings();
    envelopes();
    sequences();
    logins();
    headers();
    lineEnds();
    addUser(theirs);
    Comparison comparison = new Comparison();
    try (SmtpSink sink = comparison.sink(SinkScript.OBEDIENT);
        PostfixProcess postfix =
            new PostfixProcess(
                theirs,
                """
                relayhost = [127.0.0.1]:%d
                smtpd_forbid_bare_newline = normalize
                smtpd_forbid_bare_newline_exclusions =
                smtpd_sasl_auth_enable = yes
                smtpd_sasl_local_domain = relay.example.com
                cyrus_sasl_config_path = %s/sasl
                """
                    .formatted(sink.port(), theirs),
                "",
                PostfixProcess.nameServerAddress());
        TestNode node =
            Comparison.startNode(
                ours,
                "zones: { default: { host: 127.0.0.1, port: %d } }\n".formatted(sink.port()))) {
      node.setAccount(account("ann").addRoles(Role.READ));
      comparison.run("Clients", cases, Comparison.Replies.EACH, postfix, node);
    }
  }

  private static void addUser(Path directory) throws Exception {
    Path users = Files.createDirectory(directory.resolve("sasl")).resolve("users");
    Files.writeString(
        users.resolveSibling("smtpd.conf"),
        "pwcheck_method: auxprop\nauxprop_plugin: sasldb\nmech_list: PLAIN LOGIN\nsasldb_path: "
            + users
            + "\n");
    Process add =
        new ProcessBuilder(
                "/usr/sbin/saslpasswd2",
                "-c",
                "-p",
                "-f",
                users.toString(),
                "-u",
                "relay.example.com",
                "ann")
            .start();
    try (OutputStream in = add.getOutputStream()) {
      in.write(PASSWORD.getBytes(US_ASCII));
    }
    assertThat(add.waitFor()).isZero();
    Files.setPosixFilePermissions(users, PosixFilePermissions.fromString("rw-r--r--"));
  }

  private static String utf8(String text) {
    return new String(text.getBytes(UTF_8), ISO_8859_1);
  }

  private void hello(String key, String... commands) {
    Stream.of(commands)
        .forEach(command ->
            cases.add(Case.of(key + ": " + command, command, MAIL, List.of(RCPT), MESSAGE)));
  }

  private void mail(String key, String... commands) {
    Stream.of(commands)
        .forEach(command ->
            cases.add(Case.of(key + ": " + command, EHLO, command, List.of(RCPT), MESSAGE)));
  }

  private void rcpt(String key, String... commands) {
    Stream.of(commands)
        .forEach(command ->
            cases.add(Case.of(key + ": " + command, EHLO, MAIL, List.of(command), MESSAGE)));
  }

  private void content(String key, String... contents) {
    for (String content : contents) {
      String shown =
          content
              .substring(0, Math.min(120, content.length()))
              .replace("\r", "\\r")
              .replace("\n", "\\n");
      cases.add(Case.of(key + ": " + shown, EHLO, MAIL, List.of(RCPT), content));
    }
  }

  /** Adds cases in which a field replaces From. */
  private void from(String key, String... fields) {
    Stream.of(fields)
        .forEach(field ->
            cases.add(
                Case.of(
                    key + ": " + field,
                    EHLO,
                    "MAIL FROM:<root>",
                    List.of(RCPT),
                    field + "\r\nSubject: Test\r\n\r\nText\r\n")));
  }

  /** Adds a case with commands between the greeting and the usual message. */
  private void after(String key, String hello, String... commands) {
    List<String> steps = new ArrayList<>();
    Stream.concat(Stream.of(hello), Stream.of(commands))
        .filter(command -> !command.isEmpty())
        .forEach(command -> steps.add(command + "\r\n"));
    steps.addAll(Case.of("", "", MAIL, List.of(RCPT), MESSAGE).steps());
    cases.add(new Case(key + ": " + hello + List.of(commands), steps));
  }

  private void steps(String name, String... steps) {
    cases.add(new Case(name, List.of(steps)));
  }

  private void greetings() {
    hello(
        "greeting",
        "",
        "HELO client.example",
        "ehlo client",
        " EHLO client",
        "EHLO\tclient",
        "EHLO   client  ",
        "EHLO",
        "HELO",
        "EHLO [192.0.2.1]",
        "EHLO 192.0.2.1",
        "EHLO [IPV6:2001:db8::1]",
        "EHLO [2001:db8::]",
        "EHLO fe80::1%eth0",
        "EHLO under_score",
        "EHLO dash-.example",
        "EHLO client.",
        "EHLO .",
        "EHLO My Printer (2",
        "EHLO a;b",
        "EHLO ann@example.com",
        "EHLO <client>",
        utf8("EHLO B\u00fcro-PC"),
        "EHLO " + "a".repeat(300));
    hello("greeting-charset", "EHLO B\u00fcro-PC");
  }

  private void envelopes() {
    List<String> paths =
        List.of(
            "<ann@example.org>",
            "ann@example.org",
            " <ann@example.org>",
            "< ann@example.org >",
            "<Ann@example.org>",
            "<Ann <ann@example.org>>",
            "<\"Lee, Ann\" <ann@example.org>>",
            "<<ann@example.org>>",
            "<ann@example.org (Ann)>",
            "Ann <ann@example.org>",
            "<@a.example,@b.example:ann@example.org>",
            "<root>",
            "<ann@example.org.>",
            "<ann..lee@example.org>",
            "<ann.@example.org>",
            "<\"ann..lee\"@example.org>",
            "<\"ann lee\"@example.org>",
            "<\"ann\"@example.org>",
            "<\"a@b.example> x\"@example.org>",
            "<ann+tag=x/y@example.org>",
            "<o'lee@example.org>",
            "<" + "a".repeat(100) + "@example.org>",
            "<ann@[192.0.2.1]>",
            "<ann@[IPv6:2001:db8:0:0:0:0:0:1]>",
            "<ann@under_score.example>",
            "<ann@example..org>",
            "<ann@>",
            "<ann@example.org, eve@example.org>",
            "<ann@-dash.example>",
            "<ann@example.org>  ",
            "<ann@example.org",
            "");
    for (String path : paths) {
      mail("sender", "MAIL FROM:" + path);
      rcpt("recipient", "RCPT TO:" + path);
    }
    mail(
        "sender",
        "MAIL FROM:<>",
        "MAIL FROM: <>",
        "MAIL FROM:< >",
        "mail from:<ann@example.org>",
        "MAIL  FROM:<ann@example.org>",
        "MAIL\tFROM:<ann@example.org>",
        "MAIL FROM :<ann@example.org>",
        "MAIL <ann@example.org>",
        "MAIL");
    rcpt("recipient", "RCPT TO:<>", "rcpt to:<bob@example.net>", "RCPT");
    for (String path : List.of("<Ann@Example.ORG>", "<ann@[IPv6:2001:db8::1]>")) {
      mail("domain-spelling", "MAIL FROM:" + path);
      rcpt("domain-spelling", "RCPT TO:" + path);
    }
    rcpt("postmaster", "RCPT TO:<postmaster>");
    mail(
        "broken-address",
        "MAIL FROM:<ann lee@example.org>",
        "MAIL FROM:<@example.org>",
        "MAIL FROM:<a@b@example.org>");
    rcpt(
        "broken-address",
        "RCPT TO:<bob lee@example.net>",
        "RCPT TO:<@example.net>",
        "RCPT TO:<b\u00f6b@example.net>");
    rcpt("leading-hyphen", "RCPT TO:<-bob@example.net>");
    mail(
        "utf8",
        utf8("MAIL FROM:<j\u00f6rg@example.org> SMTPUTF8"),
        utf8("MAIL FROM:<j\u00f6rg@example.org>"));
    rcpt("utf8", utf8("RCPT TO:<j\u00f6rg@example.net>"));
    for (String parameters :
        List.of(
            "SIZE=100",
            "size=100",
            "SIZE=0",
            "SIZE=1 SIZE=2",
            "SIZE=",
            "SIZE=x",
            "SIZE=99999999999999",
            "BODY=8BITMIME",
            "body=7bit",
            "BODY=7BIT BODY=8BITMIME",
            "BODY=BINARYMIME",
            "AUTH=<>",
            "AUTH=<ann>",
            "AUTH=a+3Db@example.org",
            "SIZE=13343 AUTH=<>",
            "SMTPUTF8",
            "SMTPUTF8 SMTPUTF8",
            "RET=HDRS",
            "ret=full",
            "RET=X",
            "RET=HDRS RET=FULL",
            "ENVID=abc",
            "ENVID=a+20b",
            "ENVID=a=b",
            "ENVID=a+2",
            "ENVID=id+3d17",
            "ENVID=" + "a".repeat(120),
            "REQUIRETLS",
            "FOO=1",
            "\tSIZE=1\t")) {
      mail("parameter", MAIL + " " + parameters);
    }
    for (String parameters :
        List.of(
            "NOTIFY=NEVER",
            "notify=failure,delay",
            "NOTIFY=FAILURE,FAILURE",
            "NOTIFY=NEVER,FAILURE",
            "NOTIFY=",
            "ORCPT=rfc822;bob@example.net",
            "ORCPT=rfc822;root",
            "ORCPT=RFC822;Bob+20Lee",
            "ORCPT=rfc822;a=b@example.net",
            "ORCPT=rfc822;bob+tag@example.net",
            "ORCPT=x400;/C+3DGB/",
            "ORCPT=bob@example.net",
            "ORCPT=rfc822;",
            "FOO")) {
      rcpt("parameter", RCPT + " " + parameters);
    }
    cases.add(
        Case.of(
            "recipient: twice",
            EHLO,
            MAIL,
            List.of(RCPT, RCPT, "RCPT TO:<bad@@>", "RCPT TO:<eve@example.net>"),
            MESSAGE));
  }

  private void sequences() {
    for (String command :
        List.of(
            "NOOP",
            "NOOP text",
            "RSET",
            "RSET now",
            "VRFY bob@example.net",
            "VRFY",
            "EXPN staff",
            "FOO",
            " ",
            "DATA x",
            RCPT,
            EHLO,
            "HELO again",
            "STARTTLS",
            "QUIT",
            "QUIT now",
            "XCLIENT ADDR=192.0.2.1",
            "XFORWARD ADDR=192.0.2.1")) {
      after("command", EHLO, command);
    }
    after("help", EHLO, "HELP");
    after("command", EHLO, MAIL);
    after("command", EHLO, MAIL, "RSET");
    after("command", EHLO, MAIL, RCPT, EHLO);
    steps("command: LF", "EHLO client\n", MAIL + "\n", RCPT + "\n", "DATA\n", MESSAGE + ".\r\n");
    steps(
        "command: CR CR LF",
        "EHLO client\r\r\n",
        MAIL + "\r\r\n",
        RCPT + "\r\r\n",
        "DATA\r\r\n",
        MESSAGE + ".\r\n");
    steps("command: no recipient", EHLO + "\r\n", MAIL + "\r\n", "DATA\r\n", MESSAGE + ".\r\n");
    for (String content :
        List.of(
            MESSAGE,
            HEADER + "No end",
            HEADER + ".\r\n.dot\r\n",
            MESSAGE.replace("\r", ""),
            HEADER + "a\rb\r\n")) {
      steps(
          "chunks: " + content.replace("\r", "\\r").replace("\n", "\\n"),
          EHLO + "\r\n",
          MAIL + "\r\n",
          RCPT + "\r\n",
          "BDAT 20\r\n" + content.substring(0, 20),
          "BDAT " + (content.length() - 20) + " LAST\r\n" + content.substring(20));
    }
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  private void logins() {
    String plain = base64("\0ann\0" + PASSWORD);
    for (String hello : List.of(EHLO, "HELO client", "")) {
      after("login", hello, "AUTH PLAIN " + plain);
      after("login", hello, "AUTH LOGIN", base64("ann"), base64(PASSWORD));
    }
    after("login", EHLO, "auth plain", plain);
    after("login", EHLO, "AUTH LOGIN " + base64("ann"), base64(PASSWORD));
    after("login", EHLO, "AUTH PLAIN " + base64("ann\0ann\0" + PASSWORD));
    after("empty-user", EHLO, "AUTH PLAIN " + base64("ann\0\0" + PASSWORD));
    after("login", EHLO, "AUTH PLAIN " + base64("bob\0ann\0" + PASSWORD));
    after("login", EHLO, "AUTH PLAIN " + base64("\0ann\0wrong"));
    after("login", EHLO, "AUTH PLAIN " + plain, "AUTH PLAIN " + plain);
    after("login", EHLO, "AUTH PLAIN " + plain, "RSET", EHLO);
    after("login", EHLO, "AUTH LOGIN", "*");
    after("login", EHLO, "AUTH PLAIN !!");
    after("login", EHLO, "AUTH CRAM-MD5");
  }

  private void headers() {
    from(
        "from",
        "X-No-From: 1",
        "From: root",
        "From: root (Cron Daemon)",
        "From: Cron Daemon <root>",
        "From: \"Cron Daemon\" <root>",
        "From: =?UTF-8?Q?J=C3=B6rg?= <root>",
        "From: J\u00f6rg <root>",
        "From: ann@example.com, eve@example.com",
        "From:\r\n ann@example.com");
    from("broken-from", "From: Ann <ann@example.com");
    from("from-without-address", "From:", "From: <>", "From: Cron Daemon", "From: Cron Daemon <>");
    from("several-from", "From: ann@example.com\r\nFrom: eve@example.com");
    from(
        "other-addresses",
        "From: ann@example.com\r\nTo: root",
        "From: ann@example.com\r\nReply-To: root");
    from("obsolete-field", "From : ann@example.com");
    cases.add(
        Case.of(
            "null-sender-from",
            EHLO,
            "MAIL FROM:<>",
            List.of(RCPT),
            "Subject: Test\r\n\r\nText\r\n"));
    content(
        "header",
        "",
        "\r\n",
        "Disk is full\r\n",
        " indented\r\nsecond\r\n",
        " <x@example.org>\r\n" + MESSAGE,
        HEADER,
        HEADER.substring(0, HEADER.length() - 2),
        "From: ann@example.com\r\nno empty line\r\nmore\r\n",
        "Subject:\r\n   folded\r\nX-Empty:\r\n" + MESSAGE,
        "X-Blank: a \r\n \r\n\tb \r\n" + MESSAGE,
        utf8("X-Name: J\u00f6rg\r\n") + MESSAGE,
        "X-Name: J\u00f6rg\r\n" + MESSAGE,
        "Bcc: eve@example.net,\r\n joe@example.net\r\n" + MESSAGE,
        "BCC : eve@example.net\r\n" + MESSAGE,
        HEADER + "..\r\n...\r\n..a\r\n",
        HEADER + " \r\n\t\r\n\r\n",
        HEADER + utf8("J\u00f6rg\r\n"),
        HEADER + "a".repeat(998) + "\r\n");
    content(
        "dropped-fields",
        "Return-Path: <ann@example.com>\r\n" + MESSAGE,
        "Content-Length: 6\r\n" + MESSAGE);
    content("resent", "Resent-Bcc: eve@example.net\r\n" + MESSAGE);
    content("mbox-separator", "From ann@example.com Mon Sep 17 00:00:00 2001\r\n" + MESSAGE);
    content("byte-order-mark", utf8("\ufeff") + MESSAGE);
    content(
        "visible-bcc",
        "X-Name: a\rBcc: b\r\n" + MESSAGE,
        "X-Name: a\r\nb\r\nBcc: eve@example.net\r\n" + MESSAGE);
    content("provider-instruction", "X-Mailgun-Require-TLS: yes\r\n" + MESSAGE);
    content("provider-field", "X-Mailgun-Tag: a\r\n" + MESSAGE);
    content("nul", HEADER + "a\0b\r\n", "X-Name: a\0b\r\n" + MESSAGE);
    content(
        "long-lines",
        HEADER + "a".repeat(2000) + "\r\n",
        "X-Long: " + "a".repeat(2000) + "\r\n" + MESSAGE,
        "X-Long: " + "word ".repeat(400) + "end\r\n" + MESSAGE,
        "References: " + "<0123456789@example.com>".repeat(60) + "\r\n" + MESSAGE);
    content(
        "hops",
        "Received: by host.example; Mon, 17 Sep 2001 00:00:00 +0000\r\n".repeat(40) + MESSAGE);
  }

  /** Mixtures of CR, LF and dots, among them the sequences of SMTP smuggling. */
  private void lineEnds() {
    content(
        "line-ends",
        MESSAGE.replace("\r", "") + "\r\n",
        MESSAGE.replace("\r", "\r\r"),
        "X-Name: a\rX-Other: b\r\n" + MESSAGE,
        "X-Name: a\nFrom: eve@example.com\nSubject: b\n\nText\r\n");
    for (String end :
        List.of("\n.\n", "\n.\r\n", "\r\n.\n", "\r.\r", "\r.\r\n", "\r\n.\r", "\n..\n")) {
      content("line-ends", HEADER + "a" + end + "MAIL FROM:<eve@example.com>\r\nb\r\n");
    }
    steps(
        "end-of-data",
        EHLO + "\r\n",
        MAIL + "\r\n",
        RCPT + "\r\n",
        "DATA\r\n",
        MESSAGE + ".\r\r\nNOOP\r\n.\r\n");
    Random random = new Random(32);
    List<String> pieces = List.of("\r", "\n", "\r\n", ".", "a", " ");
    while (cases.stream().filter(each -> each.name().startsWith("line-ends")).count() < 70) {
      String body =
          "\r\n"
              + random
                  .ints(12, 0, pieces.size())
                  .mapToObj(pieces::get)
                  .collect(Collectors.joining())
              + "\r\n";
      if (!body.contains("\r\n.\r\n")) {
        content("line-ends", HEADER + "a" + body);
      }
    }
  }
}
