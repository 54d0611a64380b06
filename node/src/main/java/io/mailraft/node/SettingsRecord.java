package io.mailraft.node;

import com.google.common.collect.Maps;
import io.mailraft.runtime.file.PrivateFiles;
import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Files of the data directory from which {@code config check} learns which settings are in force. A
 * node can derive them again, so they are no stored format.
 */
enum SettingsRecord {
  /** See {@link FirstStartSettings}. */
  FIRST_START("settings.first"),

  /** Origin and value of each setting at the start. Exists while the node runs. */
  RUNNING("settings.running");

  private static final Logger LOG = LoggerFactory.getLogger(SettingsRecord.class);

  private final String fileName;

  SettingsRecord(String fileName) {
    this.fileName = fileName;
  }

  /** Returns the entries; none if the file is missing or damaged. */
  Map<String, String> read(Path dataDirectory) throws IOException {
    Properties entries = new Properties();
    try (Reader in = Files.newBufferedReader(dataDirectory.resolve(fileName))) {
      entries.load(in);
    } catch (NoSuchFileException | CharacterCodingException | IllegalArgumentException e) {
      LOG.debug("no usable record of the settings file={}", fileName, e);
      return Map.of();
    }
    return Maps.fromProperties(entries);
  }

  void write(Path dataDirectory, Map<String, String> entries) throws IOException {
    Properties properties = new Properties();
    properties.putAll(entries);
    StringWriter text = new StringWriter();
    properties.store(text, "Written by the node for \"mailraft config check\". Do not edit.");
    PrivateFiles.replace(dataDirectory.resolve(fileName), text.toString());
  }

  void delete(Path dataDirectory) throws IOException {
    Files.deleteIfExists(dataDirectory.resolve(fileName));
  }
}
