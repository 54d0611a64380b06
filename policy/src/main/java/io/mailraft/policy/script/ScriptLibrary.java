package io.mailraft.policy.script;

import io.mailraft.plugin.Decision;
import java.time.Duration;
import java.util.Set;
import org.mozilla.javascript.Context;
import org.mozilla.javascript.Function;
import org.mozilla.javascript.LambdaFunction;
import org.mozilla.javascript.NativeArray;
import org.mozilla.javascript.ScriptRuntime;
import org.mozilla.javascript.Scriptable;
import org.mozilla.javascript.ScriptableObject;
import org.mozilla.javascript.SerializableCallable;
import org.mozilla.javascript.Symbol;
import org.mozilla.javascript.Undefined;
import org.mozilla.javascript.regexp.NativeRegExp;

/**
 * Functions that scripts can use: a part of the standard library whose time and memory are limited,
 * and the functions that return decisions. All scripts share the objects, which are sealed.
 */
final class ScriptLibrary {
  private static final int ELEMENTS_MAX = 10_000;

  private static final Set<String> GLOBALS =
      Set.of(
          "Object",
          "String",
          "Number",
          "Boolean",
          "Math",
          "RegExp",
          "Date",
          "Error",
          "TypeError",
          "RangeError",
          "SyntaxError",
          "ReferenceError",
          "parseInt",
          "parseFloat",
          "isNaN",
          "isFinite",
          "NaN",
          "Infinity",
          "undefined");

  private static final Set<String> OBJECT = Set.of("prototype", "keys", "values", "entries");

  private static final Set<String> OBJECT_PROTOTYPE =
      Set.of("constructor", "hasOwnProperty", "toString", "valueOf");

  /** Functions of strings whose first argument can be a regular expression. */
  private static final Set<String> MATCHING =
      Set.of("match", "replace", "replaceAll", "search", "split");

  /** Comparisons of characters that count as one step in the search for a string. */
  private static final int COMPARISONS_PER_STEP = 1_000;

  private static final Set<String> STRING =
      Set.of(
          "constructor",
          "at",
          "charAt",
          "charCodeAt",
          "concat",
          "endsWith",
          "includes",
          "indexOf",
          "lastIndexOf",
          "match",
          "replace",
          "replaceAll",
          "search",
          "slice",
          "split",
          "startsWith",
          "substring",
          "toLowerCase",
          "toString",
          "toUpperCase",
          "trim",
          "trimEnd",
          "trimStart",
          "valueOf");

  private static final Set<String> ARRAY =
      Set.of(
          "concat",
          "every",
          "filter",
          "find",
          "findIndex",
          "forEach",
          "includes",
          "indexOf",
          "join",
          "lastIndexOf",
          "map",
          "pop",
          "push",
          "reduce",
          "reverse",
          "shift",
          "slice",
          "some",
          "sort",
          "splice",
          "unshift",
          "values");

  private static final Set<String> STRING_CONSTRUCTOR =
      Set.of("prototype", "fromCharCode", "fromCodePoint");
  private static final Set<String> FUNCTION = Set.of("call", "toString");

  private ScriptLibrary() {}

  /** Decision that a script returns. */
  static final class DecisionValue extends ScriptableObject {
    private static final long serialVersionUID = 1L;
    private final transient Decision decision;

    DecisionValue(Decision decision) {
      this.decision = decision;
    }

    Decision decision() {
      return decision;
    }

    @Override
    public String getClassName() {
      return "Decision";
    }
  }

  /** Creates the shared objects. */
  static ScriptableObject create() {
    Context context = ScriptLimits.INSTANCE.begin();
    try {
      ScriptableObject global = context.initSafeStandardObjects(null, false);
      Scriptable string = prototype(global, "String");
      Scriptable array = prototype(global, "Array");
      Scriptable function = prototype(global, "Function");
      keep(string, STRING);
      keep(array, ARRAY);
      keep(function, FUNCTION);
      keep(prototype(global, "Object"), OBJECT_PROTOTYPE);
      // This function prints all objects that an error refers to, in one instruction.
      prototype(global, "Error").delete("toSource");
      keep((Scriptable) global.get("Object", global), OBJECT);
      keep((Scriptable) global.get("String", global), STRING_CONSTRUCTOR);
      Object isArray = ((Scriptable) global.get("Array", global)).get("isArray", global);
      keep(global, GLOBALS);
      STRING.stream()
          .filter(name -> !name.equals("constructor"))
          .forEach(name -> limit(global, string, name));
      ARRAY.forEach(name -> limit(global, array, name));
      limit(global, prototype(global, "Error"), "toString");
      limit(global, prototype(global, "RegExp"), "exec");
      limit(global, prototype(global, "RegExp"), "test");
      OBJECT.stream()
          .filter(name -> !name.equals("prototype"))
          .forEach(name -> limit(global, (Scriptable) global.get("Object", global), name));
      Function join = (Function) array.get("join", array);
      define(
          global,
          array,
          "toString",
          (cx, scope, self, _) -> join.call(cx, scope, self, new Object[0]));
      decisions(global);
      // The interpreter needs the names of these prototypes, but scripts cannot call the objects.
      Scriptable arrays = holder(context, global, "Array", array);
      arrays.put("isArray", arrays, isArray);
      holder(context, global, "Function", function);
      seal(global);
      return global;
    } finally {
      Context.exit();
    }
  }

  private static Scriptable holder(
      Context context, Scriptable global, String name, Scriptable prototype) {
    Scriptable holder = context.newObject(global);
    holder.put("prototype", holder, prototype);
    ScriptableObject.defineProperty(global, name, holder, ScriptableObject.DONTENUM);
    return holder;
  }

  /** Makes an object and everything that belongs to it immutable. */
  private static void seal(ScriptableObject object) {
    if (object.isSealed()) {
      return;
    }
    object.sealObject();
    for (Object id : object.getAllIds()) {
      Object value =
          id instanceof String name
              ? object.get(name, object)
              : id instanceof Symbol symbol ? object.get(symbol, object) : id;
      if (value instanceof ScriptableObject inner) {
        seal(inner);
      }
    }
    if (object.getPrototype() instanceof ScriptableObject prototype) {
      seal(prototype);
    }
  }

  private static Scriptable prototype(Scriptable global, String name) {
    return (Scriptable) ((Scriptable) global.get(name, global)).get("prototype", global);
  }

  /** Removes all properties except some. */
  private static void keep(Scriptable object, Set<String> names) {
    for (Object id : ((ScriptableObject) object).getAllIds()) {
      if (id instanceof String name && !names.contains(name)) {
        ((ScriptableObject) object).setAttributes(name, ScriptableObject.EMPTY);
        object.delete(name);
      }
    }
  }

  private static void define(
      Scriptable global, Scriptable object, String name, SerializableCallable function) {
    ScriptableObject.defineProperty(
        object, name, new LambdaFunction(global, name, 1, function), ScriptableObject.DONTENUM);
  }

  /** Replaces a function by one that counts the size of its input and result. */
  private static void limit(Scriptable global, Scriptable object, String name) {
    Function original = (Function) object.get(name, object);
    boolean ofString = object.getClassName().equals("String");
    define(
        global,
        object,
        name,
        (context, scope, self, arguments) -> {
          Scriptable target = self;
          if (ofString) {
            target = checkString(context, global, name, self, arguments);
          } else if (object instanceof NativeArray) {
            checkArray(context, name, self, arguments);
          } else if (OBJECT.contains(name) && arguments.length > 0) {
            checkProperties(context, global, arguments[0]);
          }
          for (Object argument : arguments) {
            boolean counts = argument instanceof CharSequence || argument instanceof NativeArray;
            ScriptLimits.charge(context, counts ? size(argument) : 0);
          }
          Object result =
              original.call(
                  context,
                  scope,
                  target,
                  name.equals("split") ? withElementsMax(arguments) : arguments);
          if (result instanceof CharSequence text) {
            ScriptLimits.chargeString(context, text.length());
          } else {
            ScriptLimits.charge(context, size(result));
          }
          return result;
        });
  }

  /**
   * Counts the work of a function of strings. Objects are converted first, because they could
   * return a short text for the check and a long one for the function.
   *
   * @param arguments are replaced by their converted values
   * @return the string on which the function is called
   */
  private static Scriptable checkString(
      Context context, Scriptable global, String name, Scriptable self, Object[] arguments) {
    // The conversion of a String object calls these two functions.
    if (name.equals("toString") || name.equals("valueOf")) {
      return self;
    }
    String text = ScriptRuntime.toString(self);
    boolean replaces = name.equals("replace") || name.equals("replaceAll");
    for (int i = 0; i < arguments.length; i++) {
      if (i == 0 && MATCHING.contains(name) && arguments[i] instanceof NativeRegExp pattern) {
        // A copy has no function exec of the script, whose results would have no limit.
        arguments[i] = context.newObject(global, "RegExp", new Object[] {pattern});
      } else if (arguments[i] instanceof Scriptable object
          && !(replaces && i == 1 && object instanceof Function)) {
        arguments[i] = ScriptRuntime.toString(object);
      }
    }
    long searched = arguments.length == 0 || name.equals("concat") ? 0 : size(arguments[0]);
    ScriptLimits.charge(context, text.length() + text.length() * searched / COMPARISONS_PER_STEP);
    if (replaces) {
      checkReplacement(context, text.length(), arguments);
    }
    return ScriptRuntime.toObject(context, global, text);
  }

  /** Returns arguments of split with which it stops after one element too many. */
  private static Object[] withElementsMax(Object[] arguments) {
    Object[] limited = {Undefined.instance, Undefined.instance};
    System.arraycopy(arguments, 0, limited, 0, Math.min(arguments.length, limited.length));
    if (Undefined.isUndefined(limited[1]) || ScriptRuntime.toUint32(limited[1]) > ELEMENTS_MAX) {
      limited[1] = ELEMENTS_MAX + 1;
    }
    return limited;
  }

  /** Counts the properties of a string, which has one for each character, as those of an array. */
  private static void checkProperties(Context context, Scriptable global, Object value) {
    Scriptable object = ScriptRuntime.toObject(context, global, value);
    ScriptLimits.charge(context, object.getClassName().equals("String") ? size(object) : 0);
  }

  private static void checkArray(
      Context context, String name, Scriptable self, Object[] arguments) {
    if (!(self instanceof NativeArray)) {
      throw ScriptRuntime.typeError(name + " is only available for arrays");
    }
    if (name.equals("join")) {
      checkJoin(context, self, arguments);
    }
    ScriptLimits.charge(context, size(self));
  }

  /** Returns the length of a string or array; 1 for other values. */
  private static long size(Object value) {
    if (value instanceof CharSequence text) {
      return text.length();
    }
    if (value instanceof Scriptable object && !(value instanceof Function)) {
      Object length = ScriptableObject.getProperty(object, "length");
      if (length instanceof Number number) {
        if (number.doubleValue() > ELEMENTS_MAX) {
          throw ScriptRuntime.rangeError("an array has more than " + ELEMENTS_MAX + " elements");
        }
        return Math.max(1, number.longValue());
      }
    }
    return 1;
  }

  /** Counts the result of join. Elements must be simple, because arrays can contain each other. */
  private static void checkJoin(Context context, Scriptable array, Object[] arguments) {
    if (arguments.length > 0 && arguments[0] instanceof Scriptable object) {
      arguments[0] = ScriptRuntime.toString(object);
    }
    long separator = arguments.length == 0 ? 1 : size(arguments[0]);
    int count = (int) size(array);
    for (int i = 0; i < count; i++) {
      Object element = ScriptableObject.getProperty(array, i);
      if (element instanceof Scriptable && !Undefined.isUndefined(element)) {
        throw ScriptRuntime.typeError("join: the elements must be strings or numbers");
      }
      ScriptLimits.charge(context, separator + size(element));
    }
  }

  /** Counts the largest result of a replacement, which can happen at each character. */
  private static void checkReplacement(Context context, long length, Object[] arguments) {
    if (arguments.length < 2) {
      return;
    }
    if (arguments[1] instanceof Function function) {
      arguments[1] =
          new LambdaFunction(
              function.getParentScope(),
              "replacement",
              1,
              (cx, scope, self, matched) -> {
                String result = ScriptRuntime.toString(function.call(cx, scope, self, matched));
                ScriptLimits.charge(cx, result.length());
                return result;
              });
      return;
    }
    String replacement = ScriptRuntime.toString(arguments[1]);
    long each = replacement.length() + replacement.chars().filter(c -> c == '$').count() * length;
    ScriptLimits.charge(context, each * (length + 1));
  }

  private static void decisions(Scriptable global) {
    define(
        global,
        global,
        "discard",
        (_, _, _, values) -> decision(() -> Decision.discard(text(values, 0))));
    define(
        global,
        global,
        "refuse",
        (_, _, _, values) ->
            decision(() ->
                Decision.refuse(
                    (int) ScriptRuntime.toInteger(values, 0), text(values, 1), text(values, 2))));
    define(
        global,
        global,
        "defer",
        (_, _, _, values) ->
            decision(() ->
                Decision.defer(
                    Duration.ofMillis((long) (1000 * ScriptRuntime.toNumber(values, 0))))));
    define(
        global,
        global,
        "hold",
        (_, _, _, values) -> decision(() -> Decision.hold(text(values, 0))));
    define(
        global,
        global,
        "zone",
        (_, _, _, values) -> decision(() -> Decision.zone(text(values, 0))));
    define(
        global,
        global,
        "priority",
        (_, _, _, values) -> decision(() -> Decision.priority(text(values, 0))));
  }

  private static String text(Object[] values, int index) {
    if (index >= values.length || Undefined.isUndefined(values[index])) {
      throw new IllegalArgumentException("argument " + (index + 1) + " is missing");
    }
    return ScriptRuntime.toString(values[index]);
  }

  private static DecisionValue decision(java.util.function.Supplier<Decision> factory) {
    try {
      return new DecisionValue(factory.get());
    } catch (IllegalArgumentException e) {
      throw ScriptRuntime.typeError(String.valueOf(e.getMessage()));
    }
  }
}
