package io.mailraft.system.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.mailraft.api.secrets.SealedSecret;
import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.replication.raft.auth.PeerCertificates;
import io.mailraft.security.secrets.SecretsKey;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/** Copy of the keys on the disk of a node, and what a thief can do with them. */
public record StolenDisk(Path directory) {

  /** Copies the files of a node, and decrypts the key of the authority that is in its log. */
  public static StolenDisk of(NodeProcess node, Path directory) throws Exception {
    Files.createDirectories(directory);
    Path data = node.dataDirectory();
    for (String name :
        List.of("secrets.key", "certificates/node.pem", "certificates/authority.pem")) {
      Path file = data.resolve(name);
      Files.copy(file, directory.resolve(file.getFileName()), StandardCopyOption.COPY_ATTRIBUTES);
    }
    StolenDisk disk = new StolenDisk(directory);
    X509Certificate authority =
        PeerCertificates.certificates(directory.resolve("authority.pem")).getFirst();
    byte[] key = disk.secretsKey().open("authority of the nodes", sealedKey(data, authority));
    Files.writeString(
        directory.resolve("authority.key"),
        "-----BEGIN PRIVATE KEY-----\n"
            + Base64.getMimeEncoder().encodeToString(key)
            + "\n-----END PRIVATE KEY-----\n");
    return disk;
  }

  /** Returns the field that follows the certificate in the stored authority. */
  private static SealedSecret sealedKey(Path data, X509Certificate authority) throws Exception {
    String certificate = new String(authority.getEncoded(), ISO_8859_1);
    try (Stream<Path> files = Files.walk(data.resolve("raft"))) {
      for (Path file :
          files.filter(each -> each.getFileName().toString().startsWith("log_")).toList()) {
        String log = Files.readString(file, ISO_8859_1);
        int start = log.indexOf(certificate);
        if (start >= 0) {
          CodedInputStream in =
              ByteString.copyFrom(log.substring(start + certificate.length()), ISO_8859_1)
                  .newCodedInput();
          var _ = in.readTag();
          return SealedSecret.parseFrom(in.readBytes());
        }
      }
    }
    throw new AssertionError("the authority is in no log of " + data);
  }

  public SecretsKey secretsKey() throws IOException {
    return SecretsKey.open(directory.resolve("secrets.key"));
  }

  /** Returns the file with the certificate and key of the node. */
  public Path certificate() {
    return directory.resolve("node.pem");
  }

  /**
   * Issues a certificate for the host of the members, with a new key. Returns the file with both.
   */
  public Path forgeCertificate() throws Exception {
    openssl(
        "req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=n2 -keyout own.key -out own.csr");
    Files.writeString(
        directory.resolve("extensions"),
        "subjectAltName=IP:127.0.0.1\nextendedKeyUsage=serverAuth,clientAuth\n");
    openssl(
        "x509 -req -in own.csr -CA authority.pem -CAkey authority.key -days 1 -extfile extensions -out own.crt");
    return Files.writeString(
        directory.resolve("forged.pem"),
        Files.readString(directory.resolve("own.key"))
            + Files.readString(directory.resolve("own.crt")));
  }

  private void openssl(String arguments) throws Exception {
    Process process =
        new ProcessBuilder(("openssl " + arguments).split(" ", -1))
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), ISO_8859_1);
    assertThat(process.waitFor()).as(output).isZero();
  }

  /** Returns a client that has a certificate, and trusts the present authority of a node. */
  public static HttpClient client(Path certificate, NodeProcess node) throws Exception {
    Path authority = PeerCertificateFiles.issued(node.dataDirectory()).authority();
    PeerCertificates own =
        PeerCertificates.open(new PeerCertificateFiles(certificate, certificate, authority));
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(new KeyManager[] {own.keyManager()}, new TrustManager[] {own.trustManager()}, null);
    return HttpClient.newBuilder().sslContext(tls).version(HttpClient.Version.HTTP_2).build();
  }

  /** Returns whether a node takes a client for a member, and reads its request. */
  public static boolean isMember(HttpClient client, NodeProcess node) throws InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(
                URI.create(
                    "https://127.0.0.1:"
                        + node.raft().getPort()
                        + "/ratis.grpc.RaftServerProtocolService/requestVote"))
            .header("content-type", "application/grpc")
            .header("te", "trailers")
            .timeout(ClusterRun.TIMEOUT)
            .POST(HttpRequest.BodyPublishers.ofByteArray(new byte[5])) // An empty message.
            .build();
    try {
      // The request names no sender, so the answer lists the names that the client could use.
      return client
          .send(request, BodyHandlers.discarding())
          .headers()
          .firstValue("grpc-message")
          .filter(text -> text.contains("accepted: ["))
          .isPresent();
    } catch (IOException e) {
      return false; // The node has closed the connection.
    }
  }

  public static boolean isMember(Path certificate, NodeProcess node) throws Exception {
    try (HttpClient client = client(certificate, node)) {
      return isMember(client, node);
    }
  }
}
