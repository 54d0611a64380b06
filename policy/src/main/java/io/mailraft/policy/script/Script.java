package io.mailraft.policy.script;

import io.mailraft.config.hook.ScriptConfig;
import io.mailraft.plugin.ConnectHook;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.HeaderHook;
import io.mailraft.plugin.RecipientHook;
import io.mailraft.plugin.RoutingHook;
import io.mailraft.plugin.SenderHook;
import io.mailraft.runtime.task.ComputePool;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import org.mozilla.javascript.Context;
import org.mozilla.javascript.Function;
import org.mozilla.javascript.RhinoException;
import org.mozilla.javascript.Scriptable;
import org.mozilla.javascript.ScriptableObject;
import org.mozilla.javascript.Undefined;

/**
 * Policy in JavaScript, which is parsed once. Each call starts with new variables, so that its
 * result depends on its arguments only. Thread-safe.
 */
public final class Script {
  private final String name;
  private final org.mozilla.javascript.Script compiled;
  private final List<Object> hooks;

  /** Shared objects, which are created with the first script. */
  private static final class Library {
    static final ScriptableObject SHARED = ScriptLibrary.create();
  }

  /** Creates the arguments of a call. */
  private interface Arguments extends BiFunction<ScriptObjects, Context, Object[]> {}

  private Script(String name, org.mozilla.javascript.Script compiled) throws ScriptException {
    this.name = name;
    this.compiled = compiled;
    this.hooks = limited(name, this::hooks);
  }

  /**
   * Compiles a script.
   *
   * @throws ScriptException if the script is invalid; the message names the line
   */
  public static Script compile(String name, String code) throws ScriptException {
    if (code.length() > ScriptConfig.CODE_CHARS_MAX) {
      throw new ScriptException(
          "%s: %d characters; expected at most %d"
              .formatted(name, code.length(), ScriptConfig.CODE_CHARS_MAX));
    }
    return new Script(
        name,
        limited(
            name,
            context -> {
              ScriptSyntax.check(name, code);
              return context.compileString(code, name, 1, null);
            }));
  }

  /** Code that uses Rhino. */
  private interface Work<T> {
    T run(Context context) throws ScriptException;
  }

  /** Runs code within the limits, on a platform thread, whose allocation the JVM measures. */
  private static <T> T limited(String name, Work<T> work) throws ScriptException {
    return ComputePool.current()
        .run(
            "script " + name,
            () -> {
              // The shared objects must not count as memory of the first script.
              Objects.requireNonNull(Library.SHARED);
              Context context = ScriptLimits.INSTANCE.begin();
              try {
                return work.run(context);
              } catch (RhinoException e) {
                throw new ScriptException(name + ":" + e.lineNumber() + ": " + e.details(), e);
              } catch (StackOverflowError e) {
                throw new ScriptException(name + ": calls or expressions are nested too deeply", e);
              } catch (ScriptLimits.ExceededError | RuntimeException e) {
                throw new ScriptException(name + ": " + e.getMessage(), e);
              } finally {
                Context.exit();
              }
            });
  }

  /** Returns one hook for each function of the script that has the name of an event. */
  public List<Object> events() {
    return hooks;
  }

  private List<Object> hooks(Context context) throws ScriptException {
    List<Object> found = new ArrayList<>();
    Scriptable scope = scope(context);
    if (isFunction("connect", scope)) {
      found.add(
          (ConnectHook)
              client -> call("connect", (objects, _) -> new Object[] {objects.client(client)}));
    }
    if (isFunction("sender", scope)) {
      found.add(
          (SenderHook)
              (client, sender) ->
                  call("sender", (objects, _) -> new Object[] {objects.client(client), sender}));
    }
    if (isFunction("recipient", scope)) {
      found.add(
          (RecipientHook)
              (client, sender, recipient) ->
                  call(
                      "recipient",
                      (objects, _) -> new Object[] {objects.client(client), sender, recipient}));
    }
    if (isFunction("headers", scope)) {
      found.add(
          (HeaderHook)
              message -> call("headers", (objects, _) -> new Object[] {objects.message(message)}));
    }
    if (isFunction("route", scope)) {
      found.add(
          (RoutingHook)
              (message, recipient, zone) ->
                  call(
                      "route",
                      (objects, _) -> new Object[] {objects.message(message), recipient, zone}));
    }
    if (found.isEmpty()) {
      throw new ScriptException(
          name + ": no function connect, sender, recipient, headers or route; define one of them");
    }
    return List.copyOf(found);
  }

  private static boolean isFunction(String event, Scriptable scope) {
    return scope.get(event, scope) instanceof Function;
  }

  /** Returns new variables, with the functions of the script. */
  private Scriptable scope(Context context) {
    ScriptableObject scope = (ScriptableObject) context.newObject(Library.SHARED);
    scope.setPrototype(Library.SHARED);
    scope.setParentScope(null);
    compiled.exec(context, scope, scope);
    return scope;
  }

  private Decision call(String event, Arguments arguments) throws ScriptException {
    return limited(name, context -> call(context, event, arguments));
  }

  private Decision call(Context context, String event, Arguments arguments) throws ScriptException {
    Scriptable scope = scope(context);
    Function function = (Function) scope.get(event, scope);
    Object result =
        function.call(
            context, scope, scope, arguments.apply(new ScriptObjects(context, scope), context));
    if (result instanceof ScriptLibrary.DecisionValue value) {
      return value.decision();
    }
    if (result == null || Undefined.isUndefined(result)) {
      return Decision.CONTINUE;
    }
    throw new ScriptException(
        name
            + ": "
            + event
            + " must return nothing, or refuse(...), defer(...), hold(...), zone(...) or discard(...)");
  }
}
