package io.mailraft.mail.mime;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ContentTypeTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          Multipart / Mixed; Boundary = b;                    | multipart/mixed  | b      | true
          multipart/mixed; a="x; boundary=no"; boundary="b c" | multipart/mixed  | b c    | true
          multipart/mixed (a (b); boundary=no); boundary=(c)b | multipart/mixed  | b      | true
          multipart/mixed; boundary="a\\"b"                   | multipart/mixed  | a"b    | true
          multipart/mixed; boundary=first; boundary=second    | multipart/mixed  | first  | true
          multipart/mixed; boundary*1=b; boundary*0*=x''%41%4 | multipart/mixed  | A%4b   | true
          multipart/mixed; boundary*=us-ascii'en'a%20b        | multipart/mixed  | a b    | true
          multipart/mixed; boundary=""                        | multipart/mixed  |        | true
          multipart/mixed; boundary=--=_a/b c                 | multipart/mixed  | --=_a/b | false
          multipart/mixed; boundary=a"b"                      | multipart/mixed  | a"b"   | false
          multipart/mixed;; boundary=b                        | multipart/mixed  | b      | true
          multipart/mixed; flag; boundary=b                   | multipart/mixed  | b      | false
          multipart/mixed; boundary="b                        | multipart/mixed  | b      | false
          multipart/signed micalg=x; boundary=b               | multipart/signed | b      | false
          multipart; boundary=b                               | text/plain       |        | false
          """)
  void type_and_boundary_are_found(String value, String type, String boundary, boolean wellFormed) {
    ContentType parsed = ContentType.parse(value);
    assertThat(parsed.mediaType()).isEqualTo(type);
    assertThat(parsed.boundary().orElse(null)).isEqualTo(boundary);
    assertThat(parsed.wellFormed()).isEqualTo(wellFormed);
  }

  @Test
  void another_charset_keeps_the_other_parameters() {
    ContentType type = ContentType.parse("text/plain; a=\"b \\\"c\"; charset*=''x; format=flowed");
    assertThat(type.withCharset("UTF-8"))
        .hasToString("text/plain; a=\"b \\\"c\"; format=flowed; charset=UTF-8");
  }
}
