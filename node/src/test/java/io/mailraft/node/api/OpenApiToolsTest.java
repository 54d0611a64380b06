package io.mailraft.node.api;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.node.rig.SendApiCase;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The OpenAPI document of a node, with the calls of all APIs, in the tools of its users. */
@Needs(Prerequisite.OPENAPI_TOOLS)
class OpenApiToolsTest extends SendApiCase {
  private static final long TOOL_SECONDS_MAX = 300;
  private static final String LINTER = "node_modules/@redocly/cli/bin/cli.js";
  private static final String GENERATOR = "node_modules/openapi-typescript/bin/cli.js";
  private static final String COMPILER = "node_modules/typescript/bin/tsc";

  @TempDir Path project;

  @BeforeEach
  void createProject() throws Exception {
    Path modules = Path.of(System.getenv().getOrDefault("NODE_PATH", "")).toAbsolutePath();
    // Node.js ignores NODE_PATH for ECMAScript modules.
    Files.createSymbolicLink(project.resolve("node_modules"), modules);
    Files.writeString(project.resolve("openapi.json"), get("/v1/openapi.json").body());
  }

  @AfterEach
  void unlinkModules() throws Exception {
    Files.deleteIfExists(project.resolve("node_modules"));
  }

  @Test
  void the_linter_finds_nothing() throws Exception {
    copy("lint-ignore.yaml", ".redocly.lint-ignore.yaml");
    // In this set of rules, each warning is an error.
    assertThat(
            node(
                LINTER,
                "lint",
                "--extends=recommended-strict",
                "--format=stylish",
                "--max-problems=200",
                "openapi.json"))
        .contains("is valid");
  }

  @Test
  void a_generated_client_compiles_and_sends_mail() throws Exception {
    node(GENERATOR, "openapi.json", "-o", "mailraft.d.ts");
    copy("client.mts", "client.mts");
    Files.writeString(project.resolve("example.mts"), exampleOfTheDocumentation());
    node(
        COMPILER,
        "--strict",
        "--skipDefaultLibCheck",
        "--target",
        "es2022",
        "--module",
        "nodenext",
        "client.mts",
        "example.mts");
    assertThat(node("client.mjs", node.http().url()).lines())
        .containsExactly("recipient ada@example.net", "admin 401 401 undefined");
  }

  private static String exampleOfTheDocumentation() throws Exception {
    String page =
        Files.readString(
            Path.of(System.getProperty("mailraft.root", ".."), "docs/send/send-api.md"));
    assertThat(page).contains("```ts\n");
    int start = page.indexOf("```ts\n") + "```ts\n".length();
    return page.substring(start, page.indexOf("```", start));
  }

  private void copy(String resource, String name) throws Exception {
    try (InputStream in = requireNonNull(getClass().getResourceAsStream(resource))) {
      Files.copy(in, project.resolve(name));
    }
  }

  /** Runs a program with Node.js, which must succeed, and returns its output. */
  private String node(String... arguments) throws Exception {
    List<String> command = new ArrayList<>(List.of("node"));
    command.addAll(List.of(arguments));
    Path output = project.resolve("output");
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(project.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    builder.environment().put("REDOCLY_TELEMETRY", "off");
    builder.environment().put("REDOCLY_SUPPRESS_UPDATE_NOTICE", "true");
    builder.environment().put("NO_COLOR", "1");
    Process process = builder.start();
    try {
      assertThat(process.waitFor(TOOL_SECONDS_MAX, TimeUnit.SECONDS))
          .as("%s ends", command)
          .isTrue();
    } finally {
      process.destroyForcibly();
    }
    String text = Files.readString(output);
    assertThat(process.exitValue()).as("%s:%n%s", command, text).isZero();
    return text;
  }
}
