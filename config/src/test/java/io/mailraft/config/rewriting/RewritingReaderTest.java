package io.mailraft.config.rewriting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RewritingReaderTest {
  private static Rewriting read(String section) throws ConfigException {
    return ClusterDocumentYaml.parse("zones: { bulk: {} }\nrewriting: " + section, "doc")
        .rewriting();
  }

  @Test
  void a_rule_for_addresses_applies_everywhere_unless_places_are_named() throws Exception {
    Rewriting read =
        read(
            """
            { addresses: [
              { match: root@web01.internal, replace: ops@example.com },
              { match: "@old.example", replace: "@example.com", in: header_sender, zones: bulk } ] }
            """);
    assertThat(read.addresses().getFirst().places()).hasSize(4);
    assertThat(read.addresses().getLast().places())
        .isEqualTo(Set.of(AddressRule.Place.HEADER_SENDER));
    assertThat(read.addresses().getLast().replace()).isEqualTo("*@example.com");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '^',
      textBlock =
          """
          { addresses: [{ match: a@b.example }] }                            | rewriting.addresses[0].replace: missing
          { addresses: [{ match: a@b.example, replace: '*@c.example' }] }    | rewriting.addresses[0].replace: has more wildcards than match
          { addresses: [{ match: a@b.example, replace: c }] }                | rewriting.addresses[0].replace: 'c' is not a mail address
          { addresses: [{ match: a@b.example, replace: a@c.example, in: [from] }] } | 'from' is not one of envelope_sender, envelope_recipient, header_sender, header_recipient
          { addresses: [{ match: a@b.example, replace: a@c.example, zones: x }] } | rewriting.addresses[0].zones: 'x' is not a zone of this document
          { srs: { domain: srs.example.com, secret: srs } }                  | rewriting.srs.ownDomains: missing; list the domains
          { srs: { domain: srs.example.com, ownDomains: example.com } }      | rewriting.srs.secret: missing
          { headers: [{ zones: bulk }] }                                     | rewriting.headers[0].set: missing; a rule needs set, add or remove
          { headers: [{ remove: Con* }] }                                    | 'Con*' includes a field that a message needs
          { headers: [{ remove: From }] }                                    | 'From' includes a field that a message needs
          { headers: [{ set: { Bcc: a } }] }                                 | rewriting.headers[0].set.Bcc: cannot be changed by a rule
          { headers: [{ set: { X-A: "a{acount}" } }] }                       | rewriting.headers[0].set.X-A: unknown placeholder {acount}; expected {account}
          { headers: [{ set: { X-A: "a\\r\\nBcc: b" } }] }                   | rewriting.headers[0].set.X-A: 'a??Bcc: b' contains a line break
          { copies: [{ senderDomains: example.com }] }                       | rewriting.copies[0].to: missing
          { copies: [{ to: [] }] }                                           | rewriting.copies[0].to: is empty
          { footer: { html: a } }                                            | rewriting.footer.text: missing
          { adresses: [] }                                                   | rewriting.adresses: unknown key; did you mean addresses?
          """)
  void errors_name_the_key(String section, String message) {
    assertThatThrownBy(() -> read(section))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("doc:2: ")
        .hasMessageContaining(message);
  }

  @Test
  void braces_that_are_no_placeholder_stay() throws Exception {
    HeaderTemplate json =
        read("{ headers: [{ set: { X-SMTPAPI: '{\"to\":[\"{account}\"]}' } }] }")
            .headers()
            .getFirst()
            .set()
            .values()
            .iterator()
            .next();
    assertThat(json.fill(_ -> "$1")).isEqualTo("{\"to\":[\"$1\"]}");
  }

  @Test
  void secrets_of_srs_are_known_to_the_check_of_a_new_document() throws Exception {
    assertThat(
            ClusterDocumentYaml.parse(
                    "rewriting: { srs: { domain: s.example, secret: [a, b], ownDomains: x.example } }",
                    "doc")
                .secretNames()
                .values())
        .containsExactly("a", "b");
  }

  @Test
  void values_that_cannot_be_folded_are_rejected() {
    assertThatThrownBy(
            () -> read("{ headers: [{ set: { X-A: 'a %s' } }] }".formatted("b".repeat(901))))
        .hasMessageContaining("rewriting.headers[0].set.X-A: has a part of more than 900");
  }
}
