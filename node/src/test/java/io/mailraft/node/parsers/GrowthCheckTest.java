package io.mailraft.node.parsers;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Parsers with seeded faults, which {@link GrowthCheck} must catch. */
class GrowthCheckTest {
  private static List<String> violations(ForeignParser.Call<String> call) {
    return GrowthCheck.violations(ForeignParser.ofText("seeded", call).shapes("«(»"));
  }

  /** Searches the end of a comment from each opening parenthesis, without any allocation. */
  private static int rescan(String text) {
    int steps = 0;
    for (int start = 0; start < text.length(); start++) {
      for (int i = start; i < text.length() && text.charAt(i) != ')'; i++) {
        steps++;
      }
    }
    return steps;
  }

  private static int depth(String text, int position) {
    return position < text.length() ? 1 + depth(text, position + 1) : 0;
  }

  @Test
  void i13_a_linear_parser_passes() {
    assertThat(violations(text -> text.chars().mapToObj(Character::toString).toList())).isEmpty();
  }

  @Test
  void i13_quadratic_time_is_caught() {
    assertThat(violations(GrowthCheckTest::rescan)).singleElement().asString().contains("cost");
  }

  @Test
  void i13_quadratic_time_below_a_length_limit_is_caught() {
    assertThat(violations(text -> text.length() <= 16_000 && rescan(text) > 0)).hasSize(1);
  }

  @Test
  void i13_quadratic_allocation_is_caught_even_if_it_takes_little_time() {
    assertThat(violations(text -> new byte[text.length() * text.length() / 1000]))
        .singleElement()
        .asString()
        .contains("cost");
  }

  @Test
  void i13_recursion_without_a_limit_is_caught() {
    ForeignParser parser = ForeignParser.ofText("seeded", text -> depth(text, 0)).upTo(1 << 20);
    assertThat(GrowthCheck.violations(parser.shapes("«(»")))
        .singleElement()
        .asString()
        .contains("StackOverflowError");
  }

  @Test
  void i13_an_exception_that_is_not_a_declared_refusal_is_caught() {
    assertThat(violations(Integer::parseInt)).singleElement().asString().contains("NumberFormat");
  }
}
