package io.mailraft.ingress.http.v1;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.mail.InputException;
import io.mailraft.testkit.ThreadCost;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Cost of templates. */
class MergeTemplateTest {
  private static final int NAME_BLOCKS = 13;

  @Test
  void i13_names_with_the_same_hash_code_cost_no_more_than_others() throws Exception {
    assertThat("Aa".hashCode()).isEqualTo("BB".hashCode());
    Duration ordinary = cpuTime(variables("Aa", "Bc"));
    assertThat(cpuTime(variables("Aa", "BB"))).isLessThan(ordinary.multipliedBy(8));
  }

  @Test
  void i13_comments_in_a_loop_count_as_steps() throws Exception {
    Map<String, Object> data = Map.of("list", Collections.nCopies(300, "x"));
    String loop = "{{#list}}{{#list}}\n%s{{/list}}{{/list}}";
    assertThat(merge(loop.formatted("{{!a}}\n"), data)).isBlank();
    String many = loop.formatted("{{!a}}\n".repeat(MergeTemplate.COMMENTS_MAX));
    assertThatThrownBy(() -> merge(many, data)).hasMessageContaining("more than 250000 steps");
  }

  /** Returns a template with a variable for each sequence of two blocks. */
  private static String variables(String one, String other) {
    StringBuilder text = new StringBuilder();
    for (int number = 0; number < 1 << NAME_BLOCKS; number++) {
      text.append("{{");
      for (int bit = 0; bit < NAME_BLOCKS; bit++) {
        text.append((number >> bit & 1) == 0 ? one : other);
      }
      text.append("}}");
    }
    return text.toString();
  }

  /** Returns the minimum of some runs, because noise only adds cost. */
  private static Duration cpuTime(String template) throws Exception {
    Duration least = Duration.ofDays(1);
    for (int run = 0; run < 3; run++) {
      Duration used = ThreadCost.of(() -> merge(template, Map.of())).cpuTime();
      least = used.compareTo(least) < 0 ? used : least;
    }
    return least;
  }

  private static String merge(String text, Map<String, Object> data) throws InputException {
    return new MergeTemplate("text", text, false, new TemplateBudget()).merge(data);
  }
}
