package io.mailraft.build.source;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Reads the files of the repository, except build output and files of other tools. */
final class SourceTree {
  private static final int FILE_BYTES_MAX = 4 << 20;
  private static final Set<String> SKIPPED = Set.of("target", "data", "node_modules");
  private static final Set<String> INCLUDED_HIDDEN = Set.of(".mvn", ".ci", ".github");

  private SourceTree() {}

  static List<SourceFile> read(Path root) throws IOException {
    List<SourceFile> files = new ArrayList<>();
    Files.walkFileTree(
        root,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
            return folder.equals(root) || isIncluded(root.relativize(folder))
                ? FileVisitResult.CONTINUE
                : FileVisitResult.SKIP_SUBTREE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            String path = root.relativize(file).toString().replace('\\', '/');
            if (attributes.isRegularFile()
                && attributes.size() <= FILE_BYTES_MAX
                && !path.equals(".git")
                && !path.endsWith(".log")) {
              files.add(new SourceFile(path, text(file)));
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return files;
  }

  /** Skips {@code data} only in the root, because elsewhere it can be a package. */
  private static boolean isIncluded(Path folder) {
    String name = folder.getFileName().toString();
    if (name.startsWith(".")) {
      return INCLUDED_HIDDEN.contains(name);
    }
    return !SKIPPED.contains(name) || (name.equals("data") && folder.getNameCount() > 1);
  }

  /** Returns no text for a binary file, which can still be the target of a link. */
  private static String text(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    for (byte b : bytes) {
      if (b == 0) {
        return "";
      }
    }
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException e) {
      return ""; // Not UTF-8, so it counts as binary.
    }
  }
}
