package io.mailraft.torture.seededbugs;

import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeModel;
import java.lang.classfile.Instruction;
import java.lang.classfile.MethodModel;
import java.lang.classfile.MethodTransform;

/** Patch that adds a seeded bug to the bytecode of a class. */
final class BytecodePatch {
  private BytecodePatch() {}

  /**
   * Returns the class with the bug.
   *
   * @param className one of the classes that the bug changes
   * @param loader loader of the classes that the class refers to
   * @throws IllegalStateException if the class no longer contains the code that the bug replaces
   */
  static byte[] apply(SeededBug seededBug, String className, byte[] bytes, ClassLoader loader) {
    ClassFile file =
        ClassFile.of(
            // Debug tables may refer to local variables that the changed code no longer has.
            ClassFile.DebugElementsOption.DROP_DEBUG,
            ClassFile.ClassHierarchyResolverOption.of(
                ClassHierarchyResolver.defaultResolver()
                    .orElse(ClassHierarchyResolver.ofResourceParsing(loader))));
    byte[] changed = bytes;
    for (SeededBug.Edit edit : seededBug.edits(className)) {
      ClassModel before = file.parse(changed);
      byte[] after = file.transformClass(before, transform(edit));
      if (unchanged(before, file.parse(after), edit.method())) {
        throw new IllegalStateException(
            seededBug.label()
                + " does not fit the code: method missing or changed: "
                + className
                + "."
                + edit.method());
      }
      changed = after;
    }
    return changed;
  }

  private static ClassTransform transform(SeededBug.Edit edit) {
    return (builder, element) -> {
      if (element instanceof MethodModel method
          && method.methodName().equalsString(edit.method())
          && method.code().isPresent()) {
        builder.transformMethod(method, MethodTransform.transformingCode(edit.code()));
      } else {
        builder.with(element);
      }
    };
  }

  /**
   * Returns whether the total number of instructions in methods of this name is the same, also if
   * there is no such method.
   */
  private static boolean unchanged(ClassModel before, ClassModel after, String method) {
    return instructions(before, method) == instructions(after, method);
  }

  private static long instructions(ClassModel model, String name) {
    return model.methods().stream()
        .filter(method -> method.methodName().equalsString(name))
        .flatMap(method -> method.code().stream())
        .mapToLong(BytecodePatch::instructions)
        .sum();
  }

  private static long instructions(CodeModel code) {
    return code.elementStream().filter(Instruction.class::isInstance).count();
  }
}
