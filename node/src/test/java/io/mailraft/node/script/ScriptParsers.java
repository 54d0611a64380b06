package io.mailraft.node.script;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class ScriptParsers {
  private ScriptParsers() {}

  public static Object source(String code) throws ScriptException {
    ScriptSyntax.check("test", code);
    return true;
  }
}
