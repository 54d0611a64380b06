package io.mailraft.queue.shard.row;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Words of subjects in the search index. */
class SubjectWordsTest {
  @ParameterizedTest
  @CsvSource({
    "'Re: Your invoice #2030-117', re|your|invoice|2030|117",
    "'Rechnung für MÜLLER & Söhne', rechnung|für|müller|söhne",
    "'Invoice invoice INVOICE', invoice",
    "'請求書のご案内 2030', 請求|求書|書の|のご|ご案|案内|2030",
    "'ＡＢＣ ｶﾅ', abc|カナ",
    "'猫 and 🎉', 猫|and",
    "'हिन्दी', हिन्दी",
    "' - ! ', ''",
    "'', ''",
  })
  void a_subject_has_these_words(String subject, String words) {
    assertThat(String.join("|", SubjectWords.words(subject))).isEqualTo(words);
  }

  @Test
  void the_number_of_indexed_words_is_limited() {
    String subject =
        IntStream.range(0, 100).mapToObj(Integer::toString).collect(Collectors.joining(" "));
    assertThat(SubjectWords.hashes(subject)).hasSize(40).doesNotHaveDuplicates();
    assertThat(SubjectWords.hashes("Same words, SAME words")).hasSize(2);
  }
}
