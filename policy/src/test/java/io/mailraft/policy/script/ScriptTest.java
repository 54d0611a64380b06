package io.mailraft.policy.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import io.mailraft.plugin.Client;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.RecipientHook;
import io.mailraft.plugin.SenderHook;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Scripts and their limits. */
class ScriptTest {
  private static final Client CLIENT =
      new Client(
          "feeder",
          InetAddress.getLoopbackAddress(),
          "ESMTP",
          "client",
          "ann",
          Optional.of(new Client.Tls("TLSv1.3", "TLS_AES_256_GCM_SHA384")));

  private static final Pattern EXAMPLE =
      Pattern.compile("code: \\|\n(.*?)```|`(function [^`]+)`", Pattern.DOTALL);

  private static Decision sender(String body) throws Exception {
    Script script = Script.compile("policy", "function sender(client, sender) {\n" + body + "\n}");
    return ((SenderHook) script.events().getFirst()).sender(CLIENT, "ann@example.com");
  }

  /** Runs an expression. Returns its result as text. */
  private static String value(String expression) throws Exception {
    return ((Decision.Hold) sender("return hold(String(" + expression + "));")).reason();
  }

  @Test
  void functions_return_decisions() throws Exception {
    assertThat(sender("")).isEqualTo(Decision.CONTINUE);
    assertThat(sender("if (client.account === 'ann') return refuse(550, '5.7.1', 'no ' + sender)"))
        .isEqualTo(Decision.refuse(550, "5.7.1", "no ann@example.com"));
    assertThat(sender("return defer(60)")).isEqualTo(Decision.defer(Duration.ofMinutes(1)));
    assertThat(sender("return zone('bulk')")).isEqualTo(Decision.zone("bulk"));
    assertThatThrownBy(() -> sender("return 'bulk'")).hasMessageContaining("must return nothing");
    assertThatThrownBy(() -> sender("return defer(1e30)")).hasMessageContaining("365 days");
    assertThatThrownBy(() -> sender("return refuse(250, '2.0.0', 'ok')"))
        .hasMessageContaining("policy:2")
        .hasMessageContaining("expected 400 to 599");
  }

  @Test
  void the_tls_of_a_client_has_the_fields_that_events_have() throws Exception {
    assertThat(value("client.tls.version + ' ' + client.tls.cipher"))
        .isEqualTo("TLSv1.3 TLS_AES_256_GCM_SHA384");
  }

  @Test
  void the_language_and_usual_functions_work() throws Exception {
    assertThat(value("`${sender} ` + [3, 1, 2].sort().map(x => x * 2).join('-')"))
        .isEqualTo("ann@example.com 2-4-6");
    assertThat(value("sender.replace(/@(.*)/, (all, domain) => ' at ' + domain)"))
        .isEqualTo("ann at example.com");
    assertThat(value("'a,b'.split(',').concat(['c'])")).isEqualTo("a,b,c");
    assertThat(value("Object.keys({ a: 1, b: 2 }).length + Math.max(1, 2)")).isEqualTo("4");
    assertThat(value("(() => { let s = ''; for (let x of [1, 2]) s += x; return s })()"))
        .isEqualTo("12");
    assertThat(value("1 + 2 * 3 + (4 + 5) + 'x'")).isEqualTo("16x");
    assertThat(value("'a b c'.split(/ /, 2).join() + 'a'.split() + 'ab'.replace('a', '$&$&')"))
        .isEqualTo("a,baaab");
    assertThat(value("sender.match(/N/gi).length + new String('a').concat({}).toUpperCase()"))
        .isEqualTo("2A[OBJECT OBJECT]");
    assertThat(value("new Date(0).toISOString() + new Date(0).toLocaleString()")).contains("1970");
    assertThat(value("-1 + 2")).isEqualTo("1");
    assertThat(value("-1 * 2 + 5 + -'3' + typeof sender + !sender")).isEqualTo("0stringfalse");
    assertThat(value("typeof sender + ' ' + `${-1 + sender.length}`")).isEqualTo("string 14");
    assertThat(value("((a, b = 2) => a + b)(1)")).isEqualTo("3");
    assertThat(value("(function (a, b = a + 1) { return b })(1)")).isEqualTo("2");
  }

  @Test
  void calls_share_no_variables() throws Exception {
    Script script =
        Script.compile(
            "policy",
            """
            let count = 0;
            const recipient = (client, sender, recipient) => hold('' + ++count);
            """);
    RecipientHook hook = (RecipientHook) script.events().getFirst();
    for (int i = 0; i < 2; i++) {
      assertThat(hook.recipient(CLIENT, "a@example.com", "b@example.com"))
          .isEqualTo(Decision.hold("1"));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "while (true) {}",
        "for (;;) { try { while (true) {} } catch (e) {} finally { for (;;) {} } }",
        "const f = () => f(); f()",
        "const f = () => [1].map(f); f()",
        "const a = []; while (true) a.push({ x: [1, 2, 3] })",
        "let s = 'x'; while (true) s += s",
        "let s = 'x'; while (true) s = `${s}${s}`",
        "let s = 'x'; while (true) s = s.concat(s)",
        "let s = 'x'; while (true) s = [s, s].join('')",
        "let s = 'xx'; while (true) s = s.replace(/x/g, s)",
        "let s = 'xx'; while (true) s = s.replace(/x/g, () => s)",
        "with ({ '$charge': x => x }) { let s = 'x'; while (true) s = s + s }",
        "this['$charge'] = x => x; let s = 'x'; while (true) s = s + s",
        "this.__defineGetter__('$charge', () => x => x); let s = 'x'; while (true) s = s + s",
        "this.__proto__ = { '$charge': x => x }; let s = 'x'; while (true) s = s + s",
        "const f = s => s + s; f.__parent__ = { '$charge': x => x }; let s = 'x'; while (true) s = f(s)",
        "const f = (a, b = a + a) => b; let s = 'x'; while (true) s = f(s)",
        "const f = a => { const { b = a + a } = {}; return b }; let s = 'x'; while (true) s = f(s)",
        "let s = 'x'; while (true) s = -1 + s + s",
        "let s = 'x'; while (true) s = String.raw({ raw: [s, s] })",
        "let s = 'x'; while (true) { let e = new Error(s); e.name = s; s = String(e) }",
        "const o = { length: '1e15', indexOf: [].indexOf }; o.indexOf(1)",
        "let a = [1]; while (true) a = a.concat(a)",
        "let a = ['x']; while (true) a = [a, a].map(String)",
        "const a = []; a.length = 1000000000; a.sort()",
        "const a = []; a.length = 1000000000; return hold(a.join('x'))",
        "let a = 'x'; for (let i = 0; i < 40; i++) a = [a, a]; return hold('' + a)",
        "/^(a+)+$/.test('aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaab')",
        "let s = 'x'; for (let i = 0; i < 17; i++) s += s; while (true) /y/.test(s)",
        "'x'.repeat(1000000000)",
        "'x'.padEnd(1000000000)",
        "new Array(1000000000).fill(0)",
        "[].constructor(1000000000).fill(0)",
        "new ArrayBuffer(1000000000)",
        "eval('while(true){}')",
        "new Function('while(true){}')()",
        "sender.constructor.constructor('return 1')()",
        "(() => 1).constructor('return 1')()",
        "java.lang.System.exit(1)",
        "Packages.java.lang.System.exit(1)",
        "client.getClass()",
        "Object.prototype.x = 1; String.prototype.trim = 2; return hold('changed')",
      })
  void limits_end_a_script(String body) {
    long start = System.nanoTime();
    assertThatThrownBy(() -> sender(body)).isInstanceOf(ScriptException.class);
    assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(60));
  }

  /** Defines {@code s}, a string of the maximum length, and {@code o}, which converts to it. */
  private static final String LONG =
      "let s = 'xx';" + "s += s;".repeat(16) + "const o = { toString: () => s };";

  /** Scripts that try to do much work in one instruction, or without a jump. */
  static List<String> large() {
    String spaces = "let s = '  ';" + "s += s;".repeat(16);
    String second = "let n = 0; const late = { toString: () => n++ ? s : '' };";
    String sparse = "const a = []; a.length = 2000000000;";
    return List.of(
        "let s = 'x';" + "s += s;".repeat(30) + "s[0]",
        "let s = 'x';" + "s = `${s}${s}`;".repeat(30) + "s[0]",
        "let s = 'x';" + "s = -1 + s + -1 + s;".repeat(30) + "s[0]",
        "let s = 'x'; for (let i = 0; i < 30; i++) s = !0 + s + typeof 0 + s; s[0]",
        "let s = 'x'; for (let i = 0; i < 30; i++) s = new Error(s + s).message; s[0]",
        LONG + "''.concat(" + "o,".repeat(1500) + "o)",
        LONG + "const a = []; a.length = 9999; a.join(o)",
        LONG + second + "const a = []; a.length = 9999; a.join(late); throw 1",
        LONG + second + "s.slice(0, 9999).replace(/x/g, late)",
        LONG + second + "''.replace.call(late, /x/g, s.slice(0, 9999))",
        LONG + "s.slice(0, 9999).replace(/x/g, () => o)",
        LONG + "s.slice(0, 9999).replaceAll('x', o)",
        LONG + "s.slice(0, 700).replace(/x/g, '" + "$`".repeat(350) + "')",
        LONG + "[" + "RegExp(s),".repeat(350) + "]",
        LONG + "[" + "new RegExp(o),".repeat(250) + "]",
        LONG + "[" + "/x/.compile(s),".repeat(250) + "]",
        LONG + "s = s.slice(0, 30000); [" + "RegExp(s),".repeat(350) + "]",
        LONG + "[" + "s.split(''),".repeat(300) + "]",
        LONG + "[" + "Object.keys(o + ''),".repeat(150) + "]",
        LONG + "const a = []; for (;;) a.push(Object.entries(new String(s)))",
        LONG + "const a = []; for (;;) a.push(/x*/.exec(o), s.match(/x/g))",
        LONG + "const f = () => { for (let k in s) f() }; f()",
        LONG + "const a = []; for (;;) try { null[s] } catch (e) { a.push(e) }",
        LONG + "for (;;) s.indexOf(s.slice(65536) + 'y')",
        "let p = '(x?)';" + "p += p;".repeat(14) + "for (;;) RegExp(p).exec('xxxx')",
        "let p = '[^a]';" + "p += p;".repeat(14) + "for (;;) RegExp(p).exec(p)",
        "let p = '(';" + "p += p;".repeat(16) + "RegExp(p)",
        "/(?:(?:x?){60000}){60000}y/.test('x'); throw 1",
        "const r = /x/; r.exec = () => ({ length: 2e9, index: 0 }); 'x'.replace(r, ''); throw 1",
        "'x'.replace({ __proto__: /x/, flags: '', exec: () => ({ length: 2e9 }) }, ''); throw 1",
        spaces + "for (;;) +s",
        sparse + "[].concat(a)",
        sparse + "a.reverse()",
        sparse + "a.unshift(1)",
        sparse + "a.fill(0)",
        sparse + "String(a)",
        sparse + "Math.max.apply(null, a)",
        sparse + "for (let x of a);",
        "const a = [1]; a.join({ toString() { a.length = 2e9; return 'x' } })",
        "let a = {}; for (let i = 0; i < 40; i++) a = { a, b: a }; a.toSource()",
        "let e = Error(); for (let i = 0; i < 40; i++) { e = Error(); e.name = e.message = this.l; this.l = e } e.toSource()",
        "let e = Error('x'); for (let i = 0; i < 40; i++) { let n = Error(); n.name = n.message = e; e = n } '' + e",
        "function "
            + "f".repeat(1000)
            + "(n, g) { return n ? g(n - 1, g) : ["
            + "Error().stack,".repeat(130)
            + "] }"
            + "const g = "
            + "f".repeat(1000)
            + "; g(190, g); throw 1",
        "(1).toFixed(1e9)",
        "'x'.padStart(1e9)",
        "JSON.stringify([])",
        "BigInt(2) ** BigInt(2e9)",
        "new Uint8Array(2e9)",
        "Array.from({ length: 2e9 })");
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("large")
  void i13_no_instruction_allocates_much_more_than_the_limit(String body) throws Exception {
    Script script = Script.compile("policy", "function sender() {" + body + "}");
    SenderHook hook = (SenderHook) script.events().getFirst();
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    assertThatThrownBy(() -> hook.sender(CLIENT, "")).isInstanceOf(ScriptException.class);
    assertThat(threads.getCurrentThreadAllocatedBytes() - before)
        .isLessThan(3 * ScriptLimits.ALLOCATED_BYTES_MAX);
  }

  @Test
  void i13_memory_is_also_measured_for_a_caller_on_a_virtual_thread() {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      assertThatThrownBy(() ->
              threads
                  .submit(() -> sender(LONG + "s = s.slice(0, 30000); for (;;) RegExp(s)"))
                  .get())
          .hasMessageContaining("policy: the script has allocated more than 16 MiB");
    }
  }

  @Test
  void i13_the_length_of_code_is_limited() {
    assertThatThrownBy(() -> sender("a;".repeat(2_048))).hasMessageContaining("at most 4096");
    assertThatThrownBy(() -> sender("(".repeat(4_000))).isInstanceOf(ScriptException.class);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "const { a = X } = {}",
        "const [a = X] = []",
        "const { a: { b = X } = {} } = {}",
        "const { a: [b] = [X] } = {}",
        "let a; ({ a = X } = {})",
        "let a; [a = X] = []",
        "const { [X]: a } = {}",
        "(({ a = X }) => a)({})",
        "(({ a } = { a: X }) => a)()",
        "(function ([a = X]) {})([])",
        "(function ({ a } = { a: X }) {})()",
        "(function (a = X) {})()",
        "((a = X) => a)()",
        "({ [X]: 1 })",
        "({ get a() { return X } }).a",
        "({ a(b = X) {} }).a()",
        "`${X}`",
        "client?.[X]",
        "client?.a ?? X",
        "for (let [a = X] of [[]]);",
        "for (let a in X);",
        "try { throw {} } catch ({ a = X }) {}",
        "try { throw 1 } catch (e if X) {}",
        "try {} finally { X }",
        "switch (1) { case X: }",
        "label: { X }",
        "new Error(X)",
        "[X for (a in [1])]",
        "(X for (a in [1])).next()",
        "let (a = X) a",
      })
  void i13_expressions_without_a_limit_are_refused_in_each_position(String position) {
    for (String expression : List.of("2n", "[...'a']", "({ ...'a' })", "Math.max(...'a')")) {
      String code = "function sender() {" + position.replace("X", expression) + "}";
      assertThatThrownBy(() -> Script.compile("policy", code), code)
          .isInstanceOf(ScriptException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "function sender( {",
        "const sender = a => { const [b, ...c] = a }",
        "const sender = a => { const { b, ...c } = a }",
        "function other() {}",
        "const sender = () => 2n ** 100000000n",
        "const sender = () => [...'abc']",
        "function* sender() {}",
        "while (true) {} function sender() {}",
      })
  void invalid_scripts_are_refused(String code) {
    assertThatThrownBy(() -> Script.compile("policy", code))
        .isInstanceOf(ScriptException.class)
        .hasMessageStartingWith("policy:");
  }

  @Test
  void the_examples_of_the_documentation_are_valid() throws Exception {
    String page =
        Files.readString(
            Path.of(System.getProperty("mailraft.root", "..")).resolve("docs/operate/plugins.md"));
    Matcher examples = EXAMPLE.matcher(page);
    int count = 0;
    while (examples.find()) {
      String code = examples.group(1) == null ? examples.group(2) : examples.group(1);
      assertThat(Script.compile("example", code).events()).as(code).isNotEmpty();
      count++;
    }
    assertThat(count).isGreaterThanOrEqualTo(3);
  }

  @Test
  void names_of_events_become_hooks() throws Exception {
    assertThat(Script.compile("policy", "function sender() {} function headers() {}").events())
        .hasSize(2);
    assertThat(List.of(Script.compile("p", "const route = () => {}").events())).hasSize(1);
  }
}
