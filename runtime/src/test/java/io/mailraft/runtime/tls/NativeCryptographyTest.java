package io.mailraft.runtime.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.security.MessageDigest;
import java.security.Signature;
import javax.crypto.Cipher;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Selection of the native algorithms. */
class NativeCryptographyTest {
  @Test
  @EnabledOnOs(
      value = OS.LINUX,
      architectures = {"amd64", "aarch64"})
  void only_aes_gcm_becomes_the_default() throws Exception {
    NativeCryptography.preferAesGcm();
    assertThat(Cipher.getInstance("AES/GCM/NoPadding").getProvider().getInfo())
        .contains("Corretto");
    assertThat(Cipher.getInstance("AES/CBC/NoPadding").getProvider().getName()).isEqualTo("SunJCE");
    assertThat(MessageDigest.getInstance("SHA-256").getProvider().getName()).isEqualTo("SUN");
    assertThat(Signature.getInstance("SHA256withRSA").getProvider().getName())
        .isEqualTo("SunRsaSign");
  }
}
