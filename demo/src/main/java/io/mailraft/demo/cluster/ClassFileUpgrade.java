package io.mailraft.demo.cluster;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFile.ConstantPoolSharingOption;
import java.lang.classfile.ClassFile.StackMapsOption;
import java.lang.classfile.ClassFileVersion;
import java.lang.classfile.ClassModel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Enumeration;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;

/**
 * Upgrade of a jar with class files of Java 5, which an ahead-of-time cache cannot contain. The JVM
 * would load them from the jar at each start.
 */
final class ClassFileUpgrade {
  private static final ClassFile CLASS_FILES =
      ClassFile.of(
          // Class files of this version need stack maps, which old ones do not have.
          StackMapsOption.GENERATE_STACK_MAPS, ConstantPoolSharingOption.NEW_POOL);

  private ClassFileUpgrade() {}

  /**
   * Replaces a jar by one with the same classes in the class file version of this JVM. Its time
   * stays, because packages have one time for all files.
   *
   * @param jar jar in the class path of this JVM
   */
  static void upgrade(Path jar) throws IOException {
    Path upgraded = jar.resolveSibling(jar.getFileName() + ".new");
    try (ZipFile in = new ZipFile(jar.toFile());
        OutputStream file = Files.newOutputStream(upgraded);
        ZipOutputStream out = new ZipOutputStream(file)) {
      for (Enumeration<? extends ZipEntry> entries = in.entries(); entries.hasMoreElements(); ) {
        ZipEntry entry = entries.nextElement();
        ZipEntry copy = new ZipEntry(entry.getName());
        copy.setTimeLocal(entry.getTimeLocal());
        out.putNextEntry(copy);
        try (InputStream content = in.getInputStream(entry)) {
          byte[] bytes = content.readAllBytes();
          out.write(entry.getName().endsWith(".class") ? upgrade(bytes) : bytes);
        }
      }
    }
    Files.setLastModifiedTime(upgraded, Files.getLastModifiedTime(jar));
    Files.move(upgraded, jar, StandardCopyOption.REPLACE_EXISTING);
  }

  private static byte[] upgrade(byte[] classFile) {
    ClassModel old = CLASS_FILES.parse(classFile);
    return CLASS_FILES.transformClass(
        old,
        (builder, element) -> {
          if (element instanceof ClassFileVersion) {
            builder.withVersion(ClassFile.latestMajorVersion(), 0);
          } else {
            builder.with(element);
          }
        });
  }
}
