package io.mailraft.system.structure;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnitAccess;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import java.util.List;
import java.util.stream.Stream;

/**
 * Rule that no backtracking expression runs on foreign input (I13). The time of such an expression
 * can grow much faster than its input, and a reviewer cannot see that reliably.
 */
final class BacktrackingRule {
  /**
   * Code that may use backtracking expressions.
   *
   * @param name class or package below the root package
   * @param because why the code never sees foreign input
   */
  record Exemption(String name, String because) {
    private boolean covers(String root, JavaClass type) {
      String full = root + "." + name;
      return type.getName().equals(full)
          || type.getName().startsWith(full + ".")
          || type.getName().startsWith(full + "$");
    }
  }

  static final List<Exemption> EXEMPTIONS =
      List.of(
          new Exemption("api.SocketOwner", "splits the kernel's table of sockets in /proc"),
          new Exemption("security.domain.KeyFiles", "lists the operator's directory of keys"),
          new Exemption(
              "policy.hook.plugin.PluginFiles", "lists the operator's directory of plugins"),
          new Exemption("ops.CompletionCommand", "reads the program's own help texts"),
          new Exemption(
              "ops.document.ConfigTestScriptCommand", "reads a local file of the command's user"),
          new Exemption("ops.command.ServerOptions", "reads the local command line"),
          new Exemption("ops.command.Terminal", "reads the answer of the command's user"),
          new Exemption("ops.diagnose.TerminalScreen", "reads the output of stty"),
          new Exemption(
              "ops.migration", "reads local settings of Postfix and ZoneMTA in a command"),
          new Exemption("demo", "is a tool for the demo and for tests, not part of a node"),
          new Exemption("testkit", "is a tool for tests, not part of a node"),
          new Exemption("torture", "is a tool for tests, not part of a node"));

  /** Beginnings of the names of types that use the JDK's expressions. */
  private static final List<String> TYPES =
      List.of("java.util.regex.", "java.util.Scanner", "java.nio.file.PathMatcher");

  /** Beginnings of the signatures of methods that compile a text to such an expression. */
  private static final List<String> METHODS =
      List.of(
          "java.lang.String.matches(",
          "java.lang.String.replaceAll(",
          "java.lang.String.replaceFirst(",
          "java.lang.String.split(",
          "java.lang.String.splitWithDelimiters(",
          "java.nio.file.FileSystem.getPathMatcher(",
          "java.nio.file.Files.newDirectoryStream(java.nio.file.Path, java.lang.String)",
          "com.google.common.base.Predicates.containsPattern(",
          "com.google.common.base.Splitter.onPattern(");

  private BacktrackingRule() {}

  /** Returns the rule for the classes below a root package. */
  static ArchRule of(String root, List<Exemption> exemptions) {
    return classes()
        .should(
            new ArchCondition<JavaClass>("use no backtracking expression") {
              @Override
              public void check(JavaClass type, ConditionEvents events) {
                if (exemptions.stream().noneMatch(exemption -> exemption.covers(root, type))) {
                  uses(type).forEach(use -> events.add(SimpleConditionEvent.violated(type, use)));
                }
              }
            })
        .because("foreign input can make it slow; use TextForm, Splitter, a loop or RE2/J");
  }

  /** Returns the exemptions that no class needs. */
  static List<Exemption> unused(String root, List<Exemption> exemptions, JavaClasses classes) {
    return exemptions.stream()
        .filter(exemption ->
            classes.stream()
                .filter(type -> exemption.covers(root, type))
                .allMatch(type -> uses(type).findAny().isEmpty()))
        .toList();
  }

  private static Stream<String> uses(JavaClass type) {
    return Stream.concat(
        type.getDirectDependenciesFromSelf().stream()
            .filter(use -> TYPES.stream().anyMatch(use.getTargetClass().getName()::startsWith))
            .map(Dependency::getDescription),
        type.getCodeUnitAccessesFromSelf().stream()
            .filter(use -> METHODS.stream().anyMatch(use.getTarget().getFullName()::startsWith))
            .map(JavaCodeUnitAccess::getDescription));
  }
}
