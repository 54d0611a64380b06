package io.mailraft.build.source;

/**
 * Violation of a source check.
 *
 * @param path path of the file, relative to the root of the repository
 * @param line line number, starting at 1
 * @param text description of the violation
 */
record Finding(String path, int line, String text) {

  @Override
  public String toString() {
    return path + ":" + line + ": " + text;
  }
}
