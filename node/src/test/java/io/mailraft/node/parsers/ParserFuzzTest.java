package io.mailraft.node.parsers;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Jazzer targets for all parsers of foreign input. The first line of an input names the parser. The
 * tier {@code stress} runs the seeds and the stored findings; {@code torture/fuzz} searches for new
 * ones.
 */
@InTier(Tier.STRESS)
class ParserFuzzTest {
  private static final int SHAPE_BYTES_MAX = 200;
  private static final int SHAPES_PER_SEED = 7;
  private static final int MEASURED_BYTES_MAX = 16 << 10;

  @SuppressWarnings("ArrayRecordComponent") // Inputs are never compared.
  private record Input(ForeignParser parser, byte[] bytes) {
    static Optional<Input> of(byte[] data) {
      int end = new String(data, ISO_8859_1).indexOf('\n');
      return ForeignParsers.named(new String(data, 0, Math.max(0, end), ISO_8859_1))
          .map(parser -> new Input(parser, Arrays.copyOfRange(data, end + 1, data.length)));
    }

    Arguments toSeed() {
      ByteArrayOutputStream data = new ByteArrayOutputStream();
      data.writeBytes((parser.name() + "\n").getBytes(ISO_8859_1));
      data.writeBytes(bytes);
      return Arguments.of((Object) data.toByteArray());
    }
  }

  private static boolean isFuzzing() {
    return System.getenv("JAZZER_FUZZ") != null;
  }

  /** Only fuzzing uses the shapes, because {@link ParserGrowthTest} already runs them. */
  private static Stream<Arguments> seeds(Function<Shape, byte[]> form) {
    return ForeignParsers.ALL.stream()
        .flatMap(parser ->
            Stream.concat(
                    Stream.of(parser.exampleBytes()),
                    isFuzzing() ? parser.allShapes().stream().map(form) : Stream.empty())
                .map(bytes -> new Input(parser, bytes).toSeed()));
  }

  static Stream<Arguments> inputs() {
    return seeds(shape -> shape.repeated(2));
  }

  static Stream<Arguments> shapes() {
    // Each one takes milliseconds, and most of them differ in one character only.
    List<Arguments> all = seeds(shape -> shape.text().getBytes(UTF_8)).toList();
    return IntStream.range(0, all.size()).filter(i -> i % SHAPES_PER_SEED == 0).mapToObj(all::get);
  }

  @MethodSource("inputs")
  @FuzzTest
  void i13_a_parser_accepts_or_refuses_any_input(byte[] data) throws Exception {
    Optional<Input> input = Input.of(data);
    if (input.isPresent()) {
      input.get().parser().accepts(input.get().bytes());
    }
  }

  /** Takes the input as a {@link Shape}, so that Jazzer searches for shapes that the list lacks. */
  @MethodSource("shapes")
  @FuzzTest
  void i13_the_cost_of_any_shape_is_linear(byte[] data) {
    Optional<String> violation =
        Input.of(data)
            .filter(input -> input.bytes().length <= SHAPE_BYTES_MAX)
            .flatMap(input ->
                GrowthCheck.violation(
                    input.parser(),
                    new Shape(new String(input.bytes(), UTF_8)),
                    Math.min(MEASURED_BYTES_MAX, input.parser().bytesMax())));
    assertThat(violation).isEmpty();
  }
}
