package io.mailraft.config.hook;

import io.mailraft.config.yaml.YamlText;

/**
 * Policy in JavaScript.
 *
 * @param code functions with the names of events
 * @param onError what happens to mail if the script fails
 */
public record ScriptConfig(String name, String code, HookLimits.OnError onError) {
  /** Maximum length of the code: that of each value in a document. */
  public static final int CODE_CHARS_MAX = YamlText.SCALAR_CHARS_MAX;
}
