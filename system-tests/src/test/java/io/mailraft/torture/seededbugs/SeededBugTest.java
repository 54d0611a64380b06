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
  void the_changed_classes_are_valid(SeededBug bug) throws Exception {
    for (String name : bug.classNames()) {
      byte[] before = bytes(name);
      byte[] after = BytecodePatch.apply(bug, name, before, ClassLoader.getSystemClassLoader());
      assertThat(after).isNotEqualTo(before);
      assertThat(ClassFile.of().verify(after)).isEmpty();
      // Loading the class applies more checks than the verification of its code.
      assertThat(new Definer().define(name, after).getName()).isEqualTo(name);
    }
  }

  private static final class Definer extends ClassLoader {
    Class<?> define(String name, byte[] bytes) {
      return defineClass(name, bytes, 0, bytes.length);
    }
  }

  @Test
  void a_bug_that_does_not_fit_is_rejected() throws Exception {
    byte[] other = bytes("java.lang.Object");
    SeededBug bug = SeededBug.IGNORE_LEASE;
    String name = bug.classNames().iterator().next();
    ClassLoader loader = ClassLoader.getSystemClassLoader();
    assertThatThrownBy(() -> BytecodePatch.apply(bug, name, other, loader))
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
