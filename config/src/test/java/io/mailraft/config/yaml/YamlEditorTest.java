package io.mailraft.config.yaml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Splitter;
import com.google.common.collect.ImmutableMap;
import io.mailraft.config.problem.ConfigException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class YamlEditorTest {
  /** Has each style in which people write a mapping, a list or a value. */
  private static final String STYLES =
      """
      # head 📬
      ---
      zones:   # sections
          bulk:
              connections: 40    # agreed
              pool:
              # first
              - { address: 192.0.2.10, name: a.example }  # old
              -   address: "2001:db8::10"
                  weight: 2
                  # deeper
              - # late
                address: 192.0.2.12

          empty:
          none: {}   # later
          'quoted key' : [a, 'b, c' , "d#e",]
      flow: {
        a: 1,  # one
        b: [
          x,
          y  # why
        ],
        c: {d: , e: {}}
      }
      script: |
        line # no comment

        last

      folded: two
        lines
      below:
        value
      nested:
        - - 1
          - 2
        -
        - []
      # tail\
      """;

  private static YamlEditor editor(String text) throws ConfigException {
    return YamlEditor.of(text, "test.yaml");
  }

  private static List<String> path(String text) {
    return Splitter.on('/').splitToList(text);
  }

  @Test
  void a_change_keeps_comments_and_layout() throws Exception {
    String text =
        editor(
                """
                # Limits
                receivers:
                    gmail.com:   { rate: 600/minute,  burst: 20 }   # agreed
                    default:
                        connections: 5   # careful
                        # per: zone

                # Addresses
                zones:
                    bulk:
                        pool:
                        - { address: 192.0.2.10 }  # old
                        - { address: 192.0.2.11 }  # new
                """)
            .set(path("receivers/gmail.com/rate"), "5/second")
            .set(path("receivers/gmail.com/connections"), 3)
            .remove(path("receivers/gmail.com/burst"))
            .set(path("receivers/default"), Map.of("connections", 6))
            .set(path("receivers/mx:*.example.net/rate"), "1/hour")
            .remove(path("zones/bulk/pool/0"))
            .set(path("zones/bulk/pool/0/warmup"), "auto")
            .append(path("zones/bulk/pool"), Map.of("address", "192.0.2.12"))
            .append(path("zones/new/pool"), Map.of("node", "n1"))
            .set(path("webhooks/endpoints/shop/events"), List.of("bounced"))
            .text();

    assertThat(text)
        .isEqualTo(
            """
            # Limits
            receivers:
                gmail.com:   { rate: 5/second,  connections: 3 }   # agreed
                default:
                    connections: 6   # careful
                    # per: zone
                "mx:*.example.net": { rate: 1/hour }

            # Addresses
            zones:
                bulk:
                    pool:
                    - { address: 192.0.2.11, warmup: auto }  # new
                    - { address: 192.0.2.12 }
                new:
                  pool:
                    - { node: n1 }
            webhooks:
              endpoints:
                shop: { events: [bounced] }
            """);
  }

  /** The editor compares the values after each change, and throws if others have changed. */
  @ParameterizedTest
  @ValueSource(strings = {"\n", "\r\n"})
  void each_value_of_each_style_can_be_replaced_extended_and_removed(String newline)
      throws Exception {
    YamlEditor editor = editor("\uFEFF" + STYLES.replace("\n", newline));
    List<List<String>> paths = new ArrayList<>();
    collect(editor.get(List.of()).orElseThrow(), List.of(), paths);
    List<Object> values =
        List.of("x", 7L, List.of(), List.of(Map.of("k", true)), Map.of("k", "v".repeat(120)));
    assertThat(paths).hasSizeGreaterThan(30);

    for (List<String> path : paths) {
      Object old = editor.get(path).orElseThrow();
      List<YamlEditor> results = new ArrayList<>(List.of(editor.remove(path)));
      for (Object value : values) {
        results.add(editor.set(path, value));
        assertThat(results.getLast().get(path)).contains(value);
        if (old instanceof List || old instanceof Map) {
          YamlEditor added =
              old instanceof List
                  ? editor.append(path, value)
                  : editor.set(path(String.join("/", path) + "/added"), value);
          assertThat(comments(added.text())).as("%s", path).isEqualTo(comments(editor.text()));
          results.add(added);
        }
      }
      assertThat(editor.set(path, old).text()).isEqualTo(editor.text());
      for (YamlEditor result : results) {
        assertThat(result.text()).startsWith("\uFEFF# head 📬").contains("# tail");
        assertThat(result.text().replace(newline, "")).doesNotContain("\n", "\r");
      }
    }
  }

  private static List<String> comments(String text) {
    return text.lines()
        .filter(line -> line.contains("# "))
        .map(line -> line.substring(line.indexOf("# ")))
        .toList();
  }

  private static void collect(Object value, List<String> path, List<List<String>> paths) {
    Map<Object, Object> children = new LinkedHashMap<>();
    if (value instanceof Map<?, ?> entries) {
      children.putAll(entries);
    } else if (value instanceof List<?> items) {
      items.forEach(item -> children.put(children.size(), item));
    }
    children.forEach((key, child) -> {
      List<String> longer = new ArrayList<>(path);
      longer.add(key.toString());
      paths.add(longer);
      collect(child, longer, paths);
    });
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        " ",
        "true",
        "null",
        "12",
        "1e3",
        "a: b",
        "a:",
        "a #b",
        "*a",
        "&a",
        "- a",
        "a, b",
        "}",
        "\"'\\",
        "a\nb: c\n",
        "\t\r\0\u0085\u2028",
        "bücher 📬",
        "::1",
        "2001:db8::1",
        "${HOME}",
        "https://example.com/a?b=c#d"
      })
  void any_text_stays_one_key_or_value(String text) throws Exception {
    for (String start : List.of("a:\n  b: 1\n", "a: {b: 1}\n")) {
      YamlEditor changed = editor(editor(start).set(List.of("a", text), text).text());

      assertThat(changed.get(List.of())).contains(Map.of("a", Map.of("b", 1L, text, text)));
    }
  }

  @Test
  void empty_texts_and_sections_grow_by_lines() throws Exception {
    List<String> path = path("zones/bulk/connections");
    String lines = "zones:\n  bulk: { connections: 5 }\n";

    assertThat(editor("").set(path, 5).text()).isEqualTo(lines);
    assertThat(editor("{}\n").set(path, 5).text()).isEqualTo(lines);
    assertThat(editor("# note").set(path, 5).text()).isEqualTo("# note\n" + lines);
    assertThat(editor("zones: {} # none\n").set(path, 5).text())
        .isEqualTo("zones: # none\n  bulk: { connections: 5 }\n");
    assertThat(editor("zones: # all\n  # first\n  a: {}\n").remove(path("zones/a")).text())
        .isEqualTo("zones: {} # all\n  # first\n");
    assertThat(editor("# note\n" + lines).remove(path("zones")).text()).isEqualTo("# note\n");
  }

  @Test
  void items_keep_their_comments_and_style() throws Exception {
    assertThat(editor("a:\n- x # 1\n- y # 2\n- z # 3\n").set(path("a"), List.of("y", "z")).text())
        .isEqualTo("a:\n- y # 2\n- z # 3\n");
    assertThat(editor("a:\n  - b: 1\n").append(path("a"), ImmutableMap.of("b", 2, "c", 3)).text())
        .isEqualTo("a:\n  - b: 1\n  - b: 2\n    c: 3\n");
    assertThat(editor("a: [\n  x # 1\n]\n").append(path("a"), "y").text())
        .isEqualTo("a: [\n  x, # 1\n  y\n]\n");
  }

  @Test
  void a_change_that_does_not_fit_the_text_is_refused() throws Exception {
    YamlEditor editor = editor("a: 1\nb: [x]\nc: |+\n  x\n\n");

    assertThatThrownBy(() -> editor.set(path("a/b"), 1))
        .hasMessage("test.yaml: a: expected keys and values");
    assertThatThrownBy(() -> editor.set(path("b/1/c"), 1))
        .hasMessage("test.yaml: b: the list has no entry 1");
    assertThatThrownBy(() -> editor.append(path("a"), 1))
        .hasMessage("test.yaml: a: expected a list");
    // A new key would take the empty line from the value of c.
    assertThatThrownBy(() -> editor.set(path("d"), 1)).hasMessageContaining("edit the text");
    assertThatThrownBy(() -> editor("a: &x 1\nb: *x\n")).hasMessageContaining("anchors");
    assertThatThrownBy(() -> editor("a: 1\na: 2\n")).hasMessageContaining("test.yaml:2:");
  }
}
