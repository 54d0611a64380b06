package io.mailraft.node.rig;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.demo.cluster.SmtpClientSession.Reply;
import io.mailraft.testkit.DkimVerifier;
import java.security.KeyPairGenerator;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** DKIM keys of a node, and the signatures of its mail. */
public final class DkimSignatures {
  private static final Pattern SIGNER = Pattern.compile("(?m)^\\td=([^;]+);");

  private final Map<String, String> records = new HashMap<>();
  private final TestNode node;

  /** Imports a key with the selector s1 for each domain. */
  public DkimSignatures(TestNode node, String... domains) throws Exception {
    this.node = node;
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(2048);
    String pem =
        "-----BEGIN PRIVATE KEY-----\n"
            + Base64.getMimeEncoder()
                .encodeToString(generator.generateKeyPair().getPrivate().getEncoded())
            + "\n-----END PRIVATE KEY-----\n";
    for (String domain : domains) {
      records.put("s1._domainkey." + domain, node.addDkimKey(domain, "s1", pem));
    }
  }

  /** Returns the domains that have signed an accepted message. */
  public List<String> signers(Reply reply) throws Exception {
    return signers(node.inbox().awaitWith(SmtpSender.id(reply)));
  }

  /** Returns the domains that have signed a message. Independent programs verify the signatures. */
  public List<String> signers(Received message) throws Exception {
    return signers(message.content());
  }

  /** Like {@link #signers(Received)}, for the content of a message. */
  public List<String> signers(byte[] message) throws Exception {
    String content = new String(message, ISO_8859_1);
    List<String> domains = new ArrayList<>();
    SIGNER
        .matcher(content.substring(0, content.indexOf("\r\n\r\n")))
        .results()
        .forEach(found -> domains.add(found.group(1)));
    if (!domains.isEmpty()) {
      assertThat(DkimVerifier.errors(records, List.of(message))).isEmpty();
    }
    return domains;
  }
}
