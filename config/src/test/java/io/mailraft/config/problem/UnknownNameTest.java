package io.mailraft.config.problem;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.NoSuchElementException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class UnknownNameTest {
  private static final List<String> MANY =
      IntStream.range(0, 5000).mapToObj(number -> "customer-" + number).toList();

  @Test
  void another_case_comes_before_a_typing_error() {
    assertThat(UnknownName.ACCOUNT.text("PhoneCo", List.of("PhoneCa", "phoneco")))
        .isEqualTo("there is no account PhoneCo; did you mean phoneco?");
    assertThat(UnknownName.DOMAIN.text("A".repeat(100), List.of("a".repeat(100))))
        .endsWith("did you mean " + "a".repeat(100) + "?");
  }

  @Test
  void the_nearest_of_many_names_is_the_hint() {
    assertThat(UnknownName.ACCOUNT.text("custmoer-4711", MANY))
        .endsWith("did you mean customer-4711?");
  }

  @Test
  void without_a_similar_name_only_a_few_zones_are_listed() {
    assertThat(UnknownName.ACCOUNT.text("shop", MANY))
        .isEqualTo("there is no account shop; \"mailraft account list\" shows all accounts");
    assertThat(UnknownName.ZONE.text("shop", MANY)).doesNotContain("customer");
    assertThat(UnknownName.ZONE.text("shop", List.of("default", "bulk")))
        .isEqualTo("there is no zone shop; the zones are bulk, default");
  }

  @Test
  void a_strange_name_is_quoted_and_shortened() {
    assertThatThrownBy(() -> UnknownName.ZONE.check("bulk \n", List.of("bulk")))
        .isInstanceOf(NoSuchElementException.class)
        .hasMessage("there is no zone 'bulk ?'; did you mean bulk?");
    assertThat(UnknownName.ACCOUNT.text("x".repeat(100_000), MANY)).hasSizeLessThan(400);
  }
}
