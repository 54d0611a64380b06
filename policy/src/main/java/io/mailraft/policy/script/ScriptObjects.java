package io.mailraft.policy.script;

import io.mailraft.plugin.Client;
import io.mailraft.plugin.HeaderSection;
import io.mailraft.plugin.Message;
import java.util.List;
import java.util.function.Consumer;
import org.mozilla.javascript.Context;
import org.mozilla.javascript.LambdaFunction;
import org.mozilla.javascript.ScriptRuntime;
import org.mozilla.javascript.Scriptable;
import org.mozilla.javascript.ScriptableObject;

/** JavaScript objects for the arguments of events. */
record ScriptObjects(Context context, Scriptable scope) {
  Scriptable client(Client client) {
    Scriptable object = context.newObject(scope);
    object.put("listener", object, client.listener());
    object.put("address", object, client.address().getHostAddress());
    object.put("protocol", object, client.protocol());
    object.put("helo", object, client.helo());
    object.put("account", object, client.account());
    client.tls().ifPresent(tls -> object.put("tls", object, tls(tls)));
    return object;
  }

  private Scriptable tls(Client.Tls tls) {
    Scriptable object = context.newObject(scope);
    object.put("version", object, tls.version());
    object.put("cipher", object, tls.cipher());
    return object;
  }

  private Scriptable list(List<String> values) {
    ScriptLimits.charge(context, values.size());
    return context.newArray(scope, values.toArray());
  }

  /** Returns an object whose functions and properties change the message. */
  Scriptable message(Message message) {
    HeaderSection headers = message.headers();
    ScriptableObject object = (ScriptableObject) context.newObject(scope);
    object.defineProperty("client", () -> client(message.client()), null, 0);
    object.defineProperty(
        "sender",
        message::sender,
        value -> valid(() -> message.setSender(ScriptRuntime.toString(value))),
        0);
    object.defineProperty("recipients", () -> list(message.recipients()), null, 0);
    function(object, "addRecipient", values -> message.addRecipient(text(values, 0)));
    function(
        object,
        "replaceRecipient",
        values -> message.replaceRecipient(text(values, 0), text(values, 1)));
    function(object, "signWith", values -> message.signWith(text(values, 0), text(values, 1)));
    function(object, "removeRecipient", values -> message.removeRecipient(text(values, 0)));
    object.put(
        "header",
        object,
        new LambdaFunction(
            scope,
            "header",
            1,
            (_, _, _, values) -> headers.values(text(values, 0)).stream().findFirst().orElse("")));
    object.put(
        "headers",
        object,
        new LambdaFunction(
            scope, "headers", 1, (_, _, _, values) -> list(headers.values(text(values, 0)))));
    function(object, "addHeader", values -> headers.add(text(values, 0), text(values, 1)));
    function(object, "setHeader", values -> headers.set(text(values, 0), text(values, 1)));
    function(object, "removeHeader", values -> headers.remove(text(values, 0)));
    return object;
  }

  private void function(Scriptable object, String name, Consumer<Object[]> action) {
    object.put(
        name,
        object,
        new LambdaFunction(
            scope,
            name,
            1,
            (_, _, _, values) -> {
              valid(() -> action.accept(values));
              return org.mozilla.javascript.Undefined.instance;
            }));
  }

  /** Runs a change whose invalid values become an error of the script. */
  private static void valid(Runnable change) {
    try {
      change.run();
    } catch (IllegalArgumentException e) {
      throw ScriptRuntime.typeError(String.valueOf(e.getMessage()));
    }
  }

  private static String text(Object[] values, int index) {
    return index < values.length ? ScriptRuntime.toString(values[index]) : "";
  }
}
