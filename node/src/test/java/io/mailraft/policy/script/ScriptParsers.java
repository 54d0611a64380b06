package io.mailraft.policy.script;

import java.util.Objects;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class ScriptParsers {
  static {
    // As in a node, the limits must change the classes of Rhino before the parser loads them.
    Objects.requireNonNull(ScriptLimits.INSTANCE);
  }

  private ScriptParsers() {}

  public static Object source(String code) throws ScriptException {
    ScriptSyntax.check("test", code);
    return true;
  }
}
