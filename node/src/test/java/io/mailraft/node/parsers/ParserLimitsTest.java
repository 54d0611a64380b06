package io.mailraft.node.parsers;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Limits of parsers that linear growth alone does not show, because they bound the heap. */
class ParserLimitsTest {
  private static boolean accepts(String parser, String shape, int times) throws Exception {
    return ForeignParsers.named(parser)
        .orElseThrow()
        .accepts(new Shape(shape.replace('\'', '"')).repeated(times));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "rspamd | {'action':'reject','symbols':[«{},»{}]} | 50000",
        "rspamd | {'action':'reject','milter':{'add_headers':{'A':[«'b',»'b']}}} | 2000",
        "hook-answer | {'addHeaders':{«'№':'b',»'a':'b'}} | 100",
        "json-batch | [{'a':«[»«]»}] | 100",
        "admin-json | {'zones':[«'a',»'a']} | 100000",
        "selection | subject «a» | 1001"
      })
  void i13_input_is_refused_at_the_limit(String parser, String shape, int times) throws Exception {
    assertThat(accepts(parser, shape, times * 9 / 10)).isTrue();
    assertThat(accepts(parser, shape, times)).isFalse();
  }
}
