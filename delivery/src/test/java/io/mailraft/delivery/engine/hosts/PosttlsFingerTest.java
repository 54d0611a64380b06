package io.mailraft.delivery.engine.hosts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.FreePorts;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.testkit.KnownDifferences;
import io.mailraft.testkit.PostfixProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Mail is delivered to the hosts with which Postfix gets TLS, or TLS that DANE has verified. */
@Needs({Prerequisite.ROOT, Prerequisite.POSTFIX, Prerequisite.PYTHON_CRYPTOGRAPHY})
final class PosttlsFingerTest {
  @Test
  void the_differences_are_those_in_the_documentation(@TempDir Path directory) throws Exception {
    int port = FreePorts.free(1).getFirst();
    String nameServer = PostfixProcess.nameServerAddress();
    Files.setLastModifiedTime(
        Files.writeString(
            directory.resolve("main.cf"), "compatibility_level = 3.6\ninet_protocols = ipv4\n"),
        FileTime.fromMillis(0));
    Path script = Path.of(PosttlsFingerTest.class.getResource("tls-hosts.py").toURI());
    Process hosts =
        new ProcessBuilder(
                "/usr/bin/python3", script.toString(), directory.toString(), String.valueOf(port))
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    KnownDifferences differences = new KnownDifferences("TLS to remote hosts");
    List<Boolean> verdicts = new ArrayList<>();
    try (FakeDnsServer dns = FakeDnsServer.on(nameServer, 53).signed("test");
        Rig rig =
            Rig.byMx(port, 53)
                .dns(new DnsConfig(List.of(new HostPort(nameServer, 53)), Rig.TIMEOUT))
                .start()) {
      for (String line : hosts.inputReader().lines().takeWhile(each -> !each.isEmpty()).toList()) {
        List<String> columns = List.of(line.split("\t"));
        List<String> records = columns.subList(2, columns.size());
        String domain = "h" + columns.get(1) + ".test";
        // An alias is signed, and leads into a zone that is not.
        String canonical = line.startsWith("alias") ? domain + ".example" : "mx." + domain;
        dns.mx(domain, 10, "mx." + domain).address(canonical, "127.0.1." + columns.get(1));
        if (line.startsWith("alias")) {
          dns.cname("mx." + domain, canonical);
        }
        for (String record : records) {
          String[] fields = record.split(" ", -1);
          dns.tlsa(
              "_" + port + "._tcp.mx." + domain,
              Integer.parseInt(fields[0]),
              Integer.parseInt(fields[1]),
              Integer.parseInt(fields[2]),
              HexFormat.of().parseHex(fields[3]));
        }
        ProcessBuilder finger =
            PostfixProcess.withNameServer(
                directory,
                nameServer,
                "/usr/sbin/posttls-finger",
                "-c",
                "-L",
                "summary",
                "-l",
                records.isEmpty() ? "encrypt" : "dane-only",
                domain + ":" + port);
        finger.environment().put("MAIL_CONFIG", directory.toString());
        String output = new String(finger.start().getInputStream().readAllBytes(), UTF_8);
        boolean expected =
            output.contains((records.isEmpty() ? "" : "Verified ") + "TLS connection established");
        Outcome outcome = rig.deliver(rig.message("bob@" + domain)).getFirst();
        System.out.printf("%s: %s | %s%n", columns.getFirst(), output.strip(), outcome.reply());
        verdicts.add(expected);
        differences.compare(
            columns.getFirst(),
            "usable=" + expected,
            "usable=" + (outcome instanceof Outcome.Delivered));
      }
    } finally {
      hosts.destroy();
    }
    assertThat(String.join("\n", differences.problems())).isEmpty();
    assertThat(verdicts).hasSizeGreaterThan(70).contains(true, false);
  }
}
