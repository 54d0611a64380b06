package io.mailraft.security.join;

import io.mailraft.runtime.file.PrivateFiles;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemReader;
import org.bouncycastle.util.io.pem.PemWriter;
import org.jspecify.annotations.Nullable;

/**
 * Key pair of a machine that joins a cluster, on disk until it has a certificate. It identifies the
 * machine if the join must be repeated.
 */
record MachineKey(Path file) {

  /** Returns the key pair. The first call creates it. */
  KeyPair read() throws IOException {
    if (!Files.exists(file)) {
      KeyPair created = ClusterAuthority.newKeyPair();
      StringWriter text = new StringWriter();
      try (PemWriter pem = new PemWriter(text)) {
        pem.writeObject(new PemObject("PUBLIC KEY", created.getPublic().getEncoded()));
        pem.writeObject(new PemObject("PRIVATE KEY", created.getPrivate().getEncoded()));
      }
      PrivateFiles.replace(file, text.toString());
    }
    try (PemReader pem = new PemReader(new StringReader(Files.readString(file)))) {
      KeyFactory keys = KeyFactory.getInstance("EC");
      return new KeyPair(
          keys.generatePublic(new X509EncodedKeySpec(content(pem))),
          keys.generatePrivate(new PKCS8EncodedKeySpec(content(pem))));
    } catch (GeneralSecurityException e) {
      throw damaged(e);
    }
  }

  private byte[] content(PemReader pem) throws IOException {
    PemObject block = pem.readPemObject();
    if (block == null) {
      throw damaged(null);
    }
    return block.getContent();
  }

  private IOException damaged(@Nullable Throwable cause) {
    return new IOException(file + " is damaged; delete it, and use a new join token", cause);
  }

  void delete() throws IOException {
    Files.deleteIfExists(file);
  }
}
