package io.mailraft.runtime.file;

import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;

/** Texts of failed file operations, for operators. */
public final class FileErrors {
  private FileErrors() {}

  /**
   * Returns the message of a failure. Adds the reason to file exceptions of the JDK, whose message
   * is often only the file name.
   */
  public static String text(Throwable failure) {
    String message = String.valueOf(failure.getMessage());
    return switch (failure) {
      case FileSystemException file when file.getReason() != null -> message;
      case AccessDeniedException _ -> message + ": permission denied";
      case FileAlreadyExistsException _ -> message + ": file exists";
      case NoSuchFileException _ -> message + ": no such file or directory";
      case NotDirectoryException _ -> message + ": not a directory";
      default -> message;
    };
  }
}
