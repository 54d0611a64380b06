package io.mailraft.node.parsers;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs {@link GrowthCheck} for all parsers of foreign input. {@code -Dmailraft.parsers=spf,csv}
 * selects some of them.
 */
@InTier(Tier.STRESS)
class ParserGrowthTest {
  static Stream<ForeignParser> parsers() {
    String names = System.getProperty("mailraft.parsers", "");
    return names.isEmpty()
        ? ForeignParsers.ALL.stream()
        : Stream.of(names.split(",")).map(name -> ForeignParsers.named(name).orElseThrow());
  }

  @ParameterizedTest
  @MethodSource("parsers")
  @Timeout(value = 10, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void i13_the_cost_of_a_parser_is_linear_in_its_input(ForeignParser parser) throws Exception {
    assertThat(parser.accepts(parser.exampleBytes())).as("the example is accepted").isTrue();
    assertThat(parser.allShapes()).isNotEmpty();
    assertThat(String.join("\n", GrowthCheck.violations(parser))).isEmpty();
  }
}
