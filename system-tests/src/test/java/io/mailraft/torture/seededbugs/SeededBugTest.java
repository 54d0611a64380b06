package io.mailraft.torture.seededbugs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Every seeded bug still fits the code that it changes. */
class SeededBugTest {
  private static byte[] bytes(String className) throws Exception {
    try (InputStream in =
        ClassLoader.getSystemResourceAsStream(className.replace('.', '/') + ".class")) {
      return Objects.requireNonNull(in, className).readAllBytes();
    }
  }

  @ParameterizedTest
  @EnumSource
  void the_changed_class_is_valid(SeededBug bug) throws Exception {
    byte[] before = bytes(bug.className());
    byte[] after = BytecodePatch.apply(bug, before, ClassLoader.getSystemClassLoader());
    assertThat(after).isNotEqualTo(before);
    assertThat(ClassFile.of().verify(after)).isEmpty();
    // Loading the class applies more checks than the verification of its code.
    assertThat(new Definer().define(bug.className(), after).getName()).isEqualTo(bug.className());
  }

  private static final class Definer extends ClassLoader {
    Class<?> define(String name, byte[] bytes) {
      return defineClass(name, bytes, 0, bytes.length);
    }
  }

  @Test
  void a_bug_that_does_not_fit_is_rejected() throws Exception {
    byte[] other = bytes("java.lang.Object");
    assertThatThrownBy(() ->
            BytecodePatch.apply(SeededBug.IGNORE_LEASE, other, ClassLoader.getSystemClassLoader()))
        .hasMessageContaining("ignore-lease does not fit the code")
        .hasMessageContaining("alive");
  }

  @Test
  void an_unknown_name_is_rejected_with_the_known_names() {
    assertThatThrownBy(() -> SeededBug.parse("lose-mail"))
        .hasMessageContaining("\"lose-mail\"")
        .hasMessageContaining("lose-claim");
    assertThat(SeededBug.parse("lose-claim")).isEqualTo(SeededBug.LOSE_CLAIM);
  }
}
