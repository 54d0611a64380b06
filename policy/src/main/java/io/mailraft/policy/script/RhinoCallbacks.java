package io.mailraft.policy.script;

import static java.lang.constant.ConstantDescs.CD_Object;
import static java.lang.constant.ConstantDescs.CD_void;
import static java.lang.constant.ConstantDescs.INIT_NAME;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.invoke.MethodHandles;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.mozilla.javascript.Context;
import org.mozilla.javascript.Token;
import org.mozilla.javascript.ast.NodeVisitor;

/**
 * Calls that are added to Rhino when its classes are loaded, because its own callbacks have gaps.
 * Rhino observes a script only at jumps, and 30 concatenations without a jump give a string that
 * needs 2 GiB as soon as it is read. Its visitor of syntax trees skips parts of parameter lists.
 */
public final class RhinoCallbacks {
  private static final ClassDesc SELF = ClassDesc.of(RhinoCallbacks.class.getName());
  private static final ClassDesc TEXT = ClassDesc.of(CharSequence.class.getName());

  /** Receives each node that the parser creates on this thread. */
  static final ScopedValue<List<Object>> PARSED_NODES = ScopedValue.newInstance();

  private RhinoCallbacks() {}

  /** Called by Rhino for each new node of a syntax tree, before the node has its values. */
  public static void onNode(Object node) {
    if (PARSED_NODES.isBound()) {
      PARSED_NODES.get().add(node);
    }
  }

  /** Called by Rhino after each instruction. */
  public static void onInstruction() {
    ScriptLimits.charge(Context.getCurrentContext(), 0);
  }

  /** Called by Rhino for each concatenation, before the characters are copied. */
  public static void onConcatenation(CharSequence result) {
    ScriptLimits.chargeString(Context.getCurrentContext(), result.length());
  }

  /**
   * Defines the changed classes. Must be called once, before Rhino is used.
   *
   * @throws IllegalStateException if this version of Rhino does not have the expected code
   */
  static void install() {
    define(
        NodeVisitor.class,
        "AstNode",
        method -> method.methodName().equalsString(INIT_NAME),
        element ->
            element instanceof InvokeInstruction call
                && call.owner().asInternalName().endsWith("/Node")
                && call.name().equalsString(INIT_NAME),
        code -> code.aload(0).invokestatic(SELF, "onNode", MethodTypeDesc.of(CD_void, CD_Object)));
    define(
        Token.class,
        "ConsString",
        method -> method.methodName().equalsString(INIT_NAME),
        element -> element instanceof FieldInstruction put && put.name().equalsString("length"),
        code ->
            code.aload(0).invokestatic(SELF, "onConcatenation", MethodTypeDesc.of(CD_void, TEXT)));
    define(
        Token.class,
        "Interpreter",
        _ -> true,
        element ->
            element instanceof InvokeInstruction call
                && call.owner().asInternalName().endsWith("$InstructionClass")
                && call.name().equalsString("execute"),
        code -> code.invokestatic(SELF, "onInstruction", MethodTypeDesc.of(CD_void)));
  }

  /**
   * Defines a class of Rhino with more code after some instructions of some methods.
   *
   * @param neighbour class of the same package
   */
  private static void define(
      Class<?> neighbour,
      String name,
      Predicate<MethodModel> methods,
      Predicate<CodeElement> instructions,
      Consumer<CodeBuilder> addition) {
    // The default resolver would load the unchanged classes.
    ClassFile files =
        ClassFile.of(
            ClassFile.ClassHierarchyResolverOption.of(
                ClassHierarchyResolver.ofResourceParsing(neighbour.getClassLoader())));
    Predicate<MethodModel> changed =
        methods.and(method ->
            method.code().filter(code -> code.elementStream().anyMatch(instructions)).isPresent());
    try (InputStream in = neighbour.getResourceAsStream(name + ".class")) {
      ClassModel original = files.parse(Objects.requireNonNull(in, name).readAllBytes());
      if (original.methods().stream().noneMatch(changed)) {
        throw new IllegalStateException("cannot limit scripts: Rhino's " + name + " has changed");
      }
      byte[] bytes =
          files.transformClass(
              original,
              ClassTransform.transformingMethodBodies(
                  changed,
                  (code, element) -> {
                    code.with(element);
                    if (instructions.test(element)) {
                      addition.accept(code);
                    }
                  }));
      MethodHandles.privateLookupIn(neighbour, MethodHandles.lookup()).defineClass(bytes);
    } catch (IOException | IllegalAccessException e) {
      throw new IllegalStateException("cannot limit scripts: cannot define Rhino's " + name, e);
    }
  }
}
