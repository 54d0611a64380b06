package io.mailraft.policy.script;

import java.util.ArrayList;
import java.util.List;
import org.mozilla.javascript.CompilerEnvirons;
import org.mozilla.javascript.Context;
import org.mozilla.javascript.EvaluatorException;
import org.mozilla.javascript.Parser;
import org.mozilla.javascript.ast.AstNode;
import org.mozilla.javascript.ast.BigIntLiteral;
import org.mozilla.javascript.ast.FunctionNode;
import org.mozilla.javascript.ast.Spread;
import org.mozilla.javascript.ast.SpreadObjectProperty;
import org.mozilla.javascript.ast.TaggedTemplateLiteral;
import org.mozilla.javascript.ast.WithStatement;

/** Check of a script for expressions that can do unlimited work in one instruction. */
final class ScriptSyntax {
  private ScriptSyntax() {}

  /**
   * Checks a script.
   *
   * @param name name for error messages
   * @throws ScriptException if the script uses an expression that is not available
   * @throws EvaluatorException if the script is invalid
   */
  static void check(String name, String code) throws ScriptException {
    CompilerEnvirons environment = new CompilerEnvirons();
    environment.setLanguageVersion(Context.VERSION_ES6);
    List<Object> nodes = new ArrayList<>();
    ScopedValue.where(RhinoCallbacks.PARSED_NODES, nodes)
        .run(() -> new Parser(environment).parse(code, name, 1));
    for (Object created : nodes) {
      AstNode node = (AstNode) created;
      String refused = refused(node);
      if (!refused.isEmpty()) {
        throw new ScriptException(
            name + ":" + node.getLineno() + ": " + refused + " is not available in scripts");
      }
    }
  }

  /** Returns the name of an expression whose memory cannot be limited; empty for others. */
  private static String refused(AstNode node) {
    return switch (node) {
      case BigIntLiteral _ -> "the type BigInt";
      case Spread _ -> "the spread syntax (...)";
      case SpreadObjectProperty _ -> "the spread syntax (...)";
      case TaggedTemplateLiteral _ -> "a tagged template";
      case FunctionNode function when function.isGenerator() -> "a generator";
      case WithStatement _ -> "the statement with";
      default -> "";
    };
  }
}
