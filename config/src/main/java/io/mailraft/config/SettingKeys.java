package io.mailraft.config;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.yaml.YamlDocument;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The keys of {@code mailraft.yaml} with {@code *} for names and {@code []} for entries of a list.
 *
 * <p>A key is known because a reader requests it. So the keys are found by reading a document that
 * has each section which readers examine only if it is present.
 */
final class SettingKeys {
  private static final String OPTIONAL_SECTIONS =
      """
      cluster: { peers: { x: "" }, tls: {} }
      smtp: { tls: {} }
      http: { tls: {} }
      reportListener: { tls: {} }
      access: { auth: {}, config: {} }
      zones: { x: { pool: [ { warmup: {} } ], routingHeaders: { x: y }, receivers: { x: {} }, auth: {} } }
      receivers: { x: {} }
      quotas: { accounts: { x: {} }, senderDomains: { x: {} } }
      webhooks: { endpoints: { x: {} } }
      hooks: { plugins: { x: {} }, scripts: { x: {} }, http: { x: {} }, checks: { x: {} } }
      """;

  private SettingKeys() {}

  /** Returns all keys, and all words of enumerations as {@code KEY=WORD}. */
  static Set<String> withWords() {
    ConfigProblems problems = new ConfigProblems("keys");
    try {
      var _ = YamlDocument.read(OPTIONAL_SECTIONS, problems, ConfigLoader::read);
    } catch (ConfigException e) {
      throw new AssertionError("the document of all sections is not YAML", e);
    }
    return problems.keys().known().keySet();
  }

  /**
   * Returns the keys and sections below a section, without its path; empty below a single value.
   */
  static Set<String> below(Set<String> keys, String section) {
    String prefix = section.isEmpty() ? "" : section + ".";
    return keys.stream()
        .filter(key -> key.startsWith(prefix) && !key.contains("="))
        .map(
            key ->
                Splitter.on(CharMatcher.anyOf(".["))
                    .splitToList(key.substring(prefix.length()))
                    .getFirst())
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
