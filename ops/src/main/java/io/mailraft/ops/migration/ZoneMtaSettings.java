package io.mailraft.ops.migration;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.toml.TomlMapper;
import io.mailraft.runtime.file.TextFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Settings of ZoneMTA in TOML or JSON. A comment {@code # @include "zones/*.toml"} inserts files
 * into the table in which it is.
 */
final class ZoneMtaSettings {
  private static final int DEPTH_MAX = 10;
  private static final Pattern INCLUDE = Pattern.compile("\\s*#\\s*@include\\s+\"([^\"]+)\"\\s*");
  private static final Pattern TABLE = Pattern.compile("\\s*\\[([^\\[\\]]+)]\\s*(#.*)?");
  private static final Pattern KEY = Pattern.compile("\"[^\"]*\"|'[^']*'|[\\w-]+");
  private static final List<String> MAIN_FILES =
      List.of("zonemta.toml", "default.toml", "zonemta.json", "default.json", "config.json");

  private static final ObjectMapper TOML = new TomlMapper();
  private static final ObjectMapper JSON = new JsonMapper();

  private ZoneMtaSettings() {}

  /**
   * Reads a file with all files that it includes.
   *
   * @throws IOException if a file is invalid; the message names it
   */
  static JsonNode read(Path file) throws IOException {
    return file(file, 0);
  }

  /**
   * Returns the main file of a directory, or of its subdirectory {@code config}.
   *
   * @throws IOException if there is none
   */
  static Path mainFile(Path directory) throws IOException {
    for (Path place : List.of(directory, directory.resolve("config"))) {
      for (String name : MAIN_FILES) {
        if (Files.isRegularFile(place.resolve(name))) {
          return place.resolve(name);
        }
      }
    }
    throw new IOException(
        directory
            + " has none of the files "
            + String.join(", ", MAIN_FILES)
            + "; a configuration in JavaScript can be written as JSON: node -p"
            + " 'JSON.stringify(require(\"./config/default.js\"))' > default.json");
  }

  private static ObjectNode file(Path file, int depth) throws IOException {
    if (depth > DEPTH_MAX) {
      throw new IOException(file + ": files include each other");
    }
    boolean json = file.toString().endsWith(".json");
    String text;
    try {
      text = TextFiles.read(file);
    } catch (TextFiles.NotTextException e) {
      throw new IOException(file + ": " + e.getMessage(), e);
    }
    ObjectNode settings;
    try {
      settings =
          (json ? JSON : TOML).readTree(text) instanceof ObjectNode object
              ? object
              : JSON.createObjectNode();
    } catch (JacksonException e) {
      throw new IOException(
          file
              + ":"
              + (e.getLocation() == null ? 1 : e.getLocation().getLineNr())
              + ": "
              + e.getOriginalMessage().split(" \\(start marker", 2)[0],
          e);
    }
    if (!json) {
      String table = "";
      for (String line : text.lines().toList()) {
        Matcher header = TABLE.matcher(line);
        Matcher include = INCLUDE.matcher(line);
        if (header.matches()) {
          table = header.group(1).strip();
        } else if (include.matches()) {
          ObjectNode target = settings;
          for (MatchResult key : KEY.matcher(table).results().toList()) {
            target = target.withObjectProperty(key.group().replaceAll("^[\"']|[\"']$", ""));
          }
          for (Path included : included(file, include.group(1))) {
            merge(target, file(included, depth + 1));
          }
        }
      }
    }
    return settings;
  }

  /** Returns the files of a pattern in the order of their names. */
  private static List<Path> included(Path file, String pattern) throws IOException {
    Path target = file.resolveSibling(pattern.replace("{env}", "production"));
    Path directory = target.getParent();
    Path name = target.getFileName();
    List<Path> files = new ArrayList<>();
    if (directory != null && name != null && Files.isDirectory(directory)) {
      try (DirectoryStream<Path> matching = Files.newDirectoryStream(directory, name.toString())) {
        matching.forEach(files::add);
      }
    }
    files.sort(null);
    return files;
  }

  private static void merge(ObjectNode target, ObjectNode source) {
    source
        .properties()
        .forEach(property -> {
          if (target.get(property.getKey()) instanceof ObjectNode below
              && property.getValue() instanceof ObjectNode more) {
            merge(below, more);
          } else {
            target.set(property.getKey(), property.getValue());
          }
        });
  }
}
