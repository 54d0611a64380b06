package io.mailraft.system.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.BrowserType;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Playwright;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.ColorScheme;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.ops.Main;
import io.mailraft.system.cluster.ClusterRun;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import picocli.CommandLine.Help.Ansi;

/**
 * Chromium with the web console of a node. The tests are skipped on machines without Chromium or
 * Node.js, which drives it.
 */
final class ConsoleBrowser implements AutoCloseable {
  private static final List<String> OPTIONS =
      List.of("--disable-gpu", "--disable-background-networking", "--disable-component-update");

  /** Script that loads the route table, whose directory has the hash of all files in its name. */
  private static final String ROUTES_MODULE =
      "import(new URL('routes.js', document.querySelector('script[type=module]').src))";

  private final Playwright playwright;
  private final Browser browser;
  private final BrowserContext context;
  private final String address;
  private final Page page;

  /** Errors of scripts, violations of the Content-Security-Policy, and dialogs. */
  private final List<String> problems = new CopyOnWriteArrayList<>();

  private ConsoleBrowser(NodeProcess node, Path chromium, Path nodeJs) {
    this.address = "http://127.0.0.1:" + node.http().getPort() + "/";
    this.playwright =
        Playwright.create(
            new Playwright.CreateOptions()
                .setEnv(
                    Map.of(
                        "PLAYWRIGHT_NODEJS_PATH",
                        nodeJs.toString(),
                        "PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD",
                        "1")));
    this.browser =
        playwright
            .chromium()
            .launch(new BrowserType.LaunchOptions().setExecutablePath(chromium).setArgs(OPTIONS));
    this.context = browser.newContext(new Browser.NewContextOptions().setViewportSize(1300, 900));
    this.page = context.newPage();
    page.setDefaultTimeout((double) ClusterRun.TIMEOUT.toMillis());
    PlaywrightAssertions.setDefaultAssertionTimeout((double) ClusterRun.TIMEOUT.toMillis());
    page.onPageError(problems::add);
    page.onDialog(dialog -> {
      problems.add("dialog " + dialog.type() + ": " + dialog.message());
      dialog.dismiss();
    });
    page.onConsoleMessage(message -> {
      // The browser also reports each answer with an error status.
      if (message.type().equals("error") && !message.text().startsWith("Failed to load")) {
        problems.add(message.text());
      }
    });
  }

  /** Opens the console without signing in. */
  static ConsoleBrowser open(NodeProcess node) {
    Optional<Path> chromium =
        Optional.ofNullable(System.getenv("MAILRAFT_CHROMIUM"))
            .map(Path::of)
            .or(() -> program("chromium"))
            .or(() -> program("google-chrome"));
    Optional<Path> nodeJs = program("node");
    ConsoleBrowser console = new ConsoleBrowser(node, chromium.orElseThrow(), nodeJs.orElseThrow());
    console.page.navigate(console.address);
    return console;
  }

  private static Optional<Path> program(String name) {
    return Stream.of(System.getenv("PATH").split(":", -1))
        .map(directory -> Path.of(directory, name))
        .filter(Files::isExecutable)
        .findFirst();
  }

  Page page() {
    return page;
  }

  /** Creates a link that signs in an operator with all roles. */
  static String loginLink(NodeProcess node) {
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text, true);
    List<String> command = new ArrayList<>(List.of("console", "login"));
    command.addAll(node.serverOptions());
    assertThat(Main.run(out, out, Ansi.OFF, command.toArray(String[]::new)))
        .as(text.toString())
        .isZero();
    return text.toString()
        .lines()
        .filter(line -> line.contains("#login="))
        .findFirst()
        .orElseThrow();
  }

  /** Signs in with a link, by pasting it. */
  void signIn(String link) {
    page.getByLabel("Or paste the link").fill(link);
    button("Sign in").first().click();
    awaitMenu();
  }

  private void awaitMenu() {
    page.getByRole(AriaRole.NAVIGATION, new Page.GetByRoleOptions().setName("Pages")).waitFor();
  }

  void signIn(String account, String password) {
    page.getByLabel("Or use an account").fill(account);
    page.getByLabel("Password").fill(password);
    button("Sign in").last().click();
    awaitMenu();
  }

  /**
   * Opens a page and waits for its content.
   *
   * @param path part of the address after {@code #/}
   */
  void show(String path) {
    go(path);
    page.locator("main h1").first().waitFor();
    PlaywrightAssertions.assertThat(page.getByText("Loading…")).hasCount(0);
  }

  /** Opens a page, and returns when the console has drawn it for the first time. */
  void go(String path) {
    page.navigate(address + "#/" + path);
    page.evaluate("new Promise(requestAnimationFrame)");
  }

  /**
   * Calls the admin API in the session of the console, and fails unless the status is 200.
   *
   * @param path part of the path after {@code /v1/admin/}
   * @param json body; single quotes are replaced by double quotes
   */
  void call(String method, String path, String json) {
    Object failure =
        page.evaluate(
            """
            async ([method, path, body]) => {
              const headers = { "Content-Type": "application/json", "X-Mailraft-Console": "1" };
              const response = await fetch("/v1/admin/" + path, { method, headers, body });
              return response.ok ? "" : response.text();
            }
            """,
            List.of(method, path, json.replace('\'', '"')));
    assertThat(failure).as("%s %s", method, path).isEqualTo("");
  }

  /**
   * Delays the answer to one call of the console, as a slow network can. Returns after the page has
   * processed that answer.
   *
   * @param path text in the path and query of the call
   * @param cause makes the console send the call
   * @param meanwhile runs after the node has answered, and before the console gets the answer
   */
  void withLateAnswer(String path, Runnable cause, Runnable meanwhile) {
    page.evaluate(
        """
        (part) => {
          const original = window.fetch;
          window.deliverAnswer = undefined;
          window.fetch = async (path, options) => {
            if (!path.includes(part)) {
              return original(path, options);
            }
            window.fetch = original;
            const response = await original(path, options);
            const text = await response.text();
            await new Promise((resolve) => (window.deliverAnswer = resolve));
            return { ok: response.ok, status: response.status, text: async () => text };
          };
        }
        """,
        path);
    cause.run();
    page.waitForCondition(
        () -> Objects.equals(page.evaluate("typeof window.deliverAnswer"), "function"));
    meanwhile.run();
    page.evaluate(
        """
        async () => {
          window.deliverAnswer();
          await new Promise(requestAnimationFrame);
          await new Promise(requestAnimationFrame);
        }
        """);
  }

  /** Returns the addresses in the route table of the console, like {@code zones/*}. */
  List<String> routes() {
    return strings("async () => [...(await %s).ROUTES.keys()]".formatted(ROUTES_MODULE));
  }

  /**
   * Returns the defects of the shown page: values that a script has failed to format, in texts and
   * attributes, failed calls, links to no page, and commands for which the console has a control.
   */
  List<String> defects() {
    return strings(
        """
        async () => {
          const { pageOf } = await %s;
          const { withControls } = await %s;
          const all = (selector) => [...document.querySelectorAll(selector)];
          // The base64 of a DKIM key can contain any word.
          const markup = (document.title + document.body.innerHTML).replace(/p=[\\w+/=" ]+/g, "");
          const values = markup.matchAll(/.{0,60}(undefined|NaN|\\bnull\\b(?! MX)|Infinity|Invalid Date|\\[object \\w+\\]).{0,30}/g);
          const paths = all("a[href^='#/']").map((link) => link.hash.slice(2).split("?")[0]);
          return [
            ...[...values].map((match) => "unformatted value: " + match[0]),
            ...all("[role=alert]").map((alert) => "error: " + alert.textContent),
            ...paths.filter((path) => !pageOf(path.split("/"))).map((path) => "link to no page: " + path),
            ...document.body.innerText.split("\\n").filter((line) => withControls(line) !== line).map((line) => "command: " + line),
          ];
        }
        """
            .formatted(ROUTES_MODULE, ROUTES_MODULE.replace("routes.js", "controls.js")));
  }

  /** Returns the result of a function of the script, which gets a module of the console. */
  List<String> withModule(String name, String function) {
    return strings(
        "async () => (%s)(await %s)".formatted(function, ROUTES_MODULE.replace("routes.js", name)));
  }

  private List<String> strings(String script) {
    return ((List<?>) page.evaluate(script)).stream().map(String.class::cast).toList();
  }

  Locator button(String name) {
    return page.getByRole(
        AriaRole.BUTTON, new Page.GetByRoleOptions().setName(name).setExact(true));
  }

  void setTheme(ColorScheme theme) {
    page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(theme));
  }

  /**
   * Returns the violations that axe-core finds in the shown page.
   *
   * @param part selector of the element to check
   * @param rule the only rule to check; empty: all rules
   */
  @SuppressWarnings("unchecked") // The script returns a list of strings.
  List<String> accessibilityProblems(String part, String rule) throws IOException {
    if (Objects.equals(page.evaluate("typeof axe"), "undefined")) {
      try (InputStream axe = ConsoleBrowser.class.getResourceAsStream("/axe.min.js")) {
        page.evaluate(
            new String(Objects.requireNonNull(axe).readAllBytes(), StandardCharsets.UTF_8));
      }
    }
    Object violations =
        page.evaluate(
            """
            async ([part, rule]) => {
              const rules = rule ? { runOnly: [rule] } : {};
              const { violations } = await axe.run(part === "html" ? document : part, { resultTypes: ["violations"], ...rules });
              return violations.map(({ id, nodes }) => `${id}: ${nodes[0].html}`);
            }
            """,
            List.of(part, rule));
    return (List<String>) Objects.requireNonNull(violations);
  }

  /** Saves a picture below {@code target} if MAILRAFT_PICTURES is set, for a look at the design. */
  void savePicture(String name) {
    if (System.getenv("MAILRAFT_PICTURES") == null) {
      return;
    }
    page.screenshot(
        new Page.ScreenshotOptions().setPath(Path.of("target", "console", name + ".png")));
  }

  /** Waits for a problem that the test expects, and removes it. */
  void takeProblem(String text) {
    page.waitForCondition(() -> problems.remove(text));
  }

  void assertNoProblems() {
    assertThat(problems).isEmpty();
  }

  @Override
  public void close() {
    playwright.close();
  }
}
