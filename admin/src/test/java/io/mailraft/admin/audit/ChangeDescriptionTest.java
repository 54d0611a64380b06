package io.mailraft.admin.audit;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.mailraft.api.actions.StoredAction;
import io.mailraft.api.actions.StoredSenderAction;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AuditChange;
import io.mailraft.api.admin.AuditEntry;
import io.mailraft.api.admin.StoredSuppression;
import io.mailraft.api.credentials.StoredAccount;
import io.mailraft.api.stored.StoredMember;
import io.mailraft.api.stored.StoredMemberState;
import io.mailraft.api.stored.StoredMembers;
import io.mailraft.queue.replica.CommittedChanges;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ChangeDescriptionTest {
  private static AuditEntry described(CommittedChanges changes) {
    return ChangeDescription.of(changes, "stored"::equals);
  }

  private static AuditEntry document(String before, String after) {
    CommittedChanges changes = new CommittedChanges();
    changes.add(
        new CommittedChanges.Document(
            new CommittedChanges.Version(before, Map.of()),
            new CommittedChanges.Version(after, Map.of())));
    return described(changes);
  }

  private static String summary(String namespace, String key, Message before, Message after) {
    CommittedChanges changes = new CommittedChanges();
    changes.add(
        new CommittedChanges.Entry(
            namespace, key, Optional.of(before.toByteString()), Optional.of(after.toByteString())));
    return ChangeSummary.of(described(changes));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          zones: {a: {connections: %s}}             | 5      | 8      | zones.a.connections: 5 -> 8
          zones: {a: {senderDomains: [%s]}}         | a.test | a.test, b.test | zones.a.senderDomains: a.test -> a.test, b.test
          zones: {%s}                               | ''     | 'b: {}' | zones.b: (not set) -> {}
          replies: [%s{match: x}, {match: y}]       | ''     | '{match: w}, ' | replies[0].match: (not set) -> w
          zones: {a: {auth: {secret: %s}}}          | ''     | stored | zones.a.auth.secret: {} -> stored
          zones: {a: {auth: {secret: %s}}}          | stored | S3CRET | zones.a.auth.secret: changed
          zones: {a: {auth: {user: %s}}}            | S3CRET | T0KEN  | zones.a.auth.user: changed
          zones: {a: {routingHeaders: {name: %s}}}  | S3CRET | T0KEN  | zones.a.routingHeaders.name: changed
          rewriting: {headers: [{add: {to: %s}}]}   | S3CRET | T0KEN  | rewriting.headers[0].add.to: changed
          hooks: {checks: {a: {headers: {to: %s}}}} | S3CRET | T0KEN  | hooks.checks.a.headers.to: changed
          hooks: {http: {a: {secretHeaders: {to: %s}}}} | S3CRET | T0KEN | hooks.http.a.secretHeaders.to: changed
          hooks: {plugins: {a: {settings: {%s: 1}}}} | S3CRET | T0KEN | hooks.plugins.a.settings: changed
          hooks: {scripts: {a: {code: %s}}}         | S3CRET | T0KEN  | hooks.scripts.a.code: changed
          hooks: {http: {a: {url: "https://%s"}}}   | a.test/S3CRET | a.test?T0KEN | hooks.http.a.url: changed
          hooks: {http: {a: {url: "https://%s"}}}   | a.test/S3CRET | u:T0KEN@b.test | hooks.http.a.url: https://a.test/<hidden> -> https://<hidden>@b.test
          keyOfTomorrow: %s                         | S3CRET | T0KEN  | keyOfTomorrow: changed
          zones: %s                                 | '[S3CRET' | '{}' | text that cannot be compared: changed
          """)
  void a_document_has_its_changed_keys_without_secrets(
      String yaml, String before, String after, String expected) {
    AuditEntry entry = document(yaml.replace("%s", before), yaml.replace("%s", after));
    assertThat(ChangeSummary.of(entry)).endsWith(expected);
    assertThat(entry.toString()).doesNotContain("S3CRET", "T0KEN");
  }

  @Test
  void i13_a_large_change_of_the_document_says_how_many_keys_are_missing() {
    String receivers =
        IntStream.range(0, 1000)
            .mapToObj(i -> "  r" + i + ".example: { connections: 2 }\n")
            .collect(Collectors.joining("", "receivers:\n", ""));
    AuditEntry entry = document("", receivers);
    AuditChange change = entry.getChanges(0);
    assertThat(change.getFieldsCount() + change.getOmittedFields()).isEqualTo(1000);
    assertThat(entry.getSerializedSize()).isLessThan(12_000);
    assertThat(ChangeSummary.of(entry))
        .startsWith("document: receivers.r0.example.connections: (not set) -> 2; ")
        .endsWith("; and " + change.getOmittedFields() + " more fields");
  }

  @Test
  void long_values_show_where_they_differ() {
    AccountInfo.Builder info = AccountInfo.newBuilder();
    IntStream.range(0, 200).forEach(i -> info.addNetworks("192.0.2." + i + "/32"));
    StoredAccount before = StoredAccount.newBuilder().setInfo(info).build();
    StoredAccount after = before.toBuilder().setInfo(info.addNetworks("192.0.2.250/32")).build();
    assertThat(summary("accounts", "shop", before, after))
        .isEqualTo("account shop: networks: (200 that stay) -> 192.0.2.250/32 (and 200 that stay)");
    String footer = "rewriting: { footer: { text: " + "a".repeat(1000) + "%s } }";
    assertThat(ChangeSummary.of(document(footer.formatted("b"), footer.formatted("c".repeat(900)))))
        .contains("(1000 equal characters) b -> (1000 equal characters) ccc")
        .matches(".* \\(60\\d more characters\\)");
  }

  @Test
  void a_field_that_is_not_known_to_be_harmless_is_hidden() {
    ShownObject object =
        new ShownObject("suppression", "a")
            .with(
                StoredSuppression.newBuilder().setReason("a").setSource("b").build(), "reason", "");
    assertThat(object.effective("reason", object).texts()).containsExactly("a");
    assertThat(object.effective("source", object).texts()).containsExactly("<hidden>");
  }

  @Test
  void a_value_cannot_pass_for_another_change() {
    StoredSuppression forged =
        StoredSuppression.newBuilder().setReason("x\naccount ann removed").build();
    assertThat(
            summary(
                "suppression", "\ta@example.net", StoredSuppression.getDefaultInstance(), forged))
        .isEqualTo(
            "suppression a@example.net for all mail: reason: (not set) -> x account ann removed");
  }

  @Test
  void nodes_and_automatic_actions_are_described() {
    StoredMember.Builder member = StoredMember.newBuilder().setName("n3");
    StoredMembers active = StoredMembers.newBuilder().addMembers(member).build();
    member.setState(StoredMemberState.STORED_MEMBER_REMOVING);
    assertThat(summary("members", "", active, active.toBuilder().setMembers(0, member).build()))
        .isEqualTo("node n3: state: active -> removing");
    StoredAction slowed = StoredAction.newBuilder().setZone("bulk").setRatePerMinute(60).build();
    assertThat(summary("actions", "", slowed, slowed.toBuilder().setEndedBy("ann").build()))
        .isEqualTo("automatic action for bulk removed: ratePerMinute: 60");
    StoredSenderAction alert =
        StoredSenderAction.newBuilder().setAccount("shop:7kq2m4xw9d").setAction("alert").build();
    assertThat(summary("sender-actions", "", alert, alert.toBuilder().setEndedBy("ann").build()))
        .isEqualTo("automatic action for shop removed: action: alert");
  }

  @Test
  void the_removal_of_a_damaged_entry_is_described() {
    CommittedChanges changes = new CommittedChanges();
    changes.add(
        new CommittedChanges.Entry(
            "accounts", "shop", Optional.of(ByteString.copyFromUtf8("\0")), Optional.empty()));
    assertThat(ChangeSummary.of(described(changes)))
        .isEqualTo("damaged entry shop of accounts removed");
  }

  @Test
  void an_entry_of_an_older_release_is_shown_without_its_document() {
    AuditEntry.Builder old =
        AuditEntry.newBuilder()
            .setAction("apply document")
            .setTarget("cluster document")
            .setDetail("{\"yaml\":\"url: https://example.com/S3CRET")
            .setError("a.yaml:2: S3CRET");
    AuditEntry shown = AuditSecrets.ofStored(old);
    assertThat(shown.toString()).contains("cluster document", "line 2").doesNotContain("S3CRET");
    assertThat(ChangeSummary.of(shown)).isEmpty();
  }

  @Test
  void errors_about_documents_quote_no_document() {
    for (String error :
        List.of(
            "a.yaml:3: zones.a.port: \"S3CRET\" is no number\n  port: S3CRET",
            "nothing was changed: the cluster document is at version 4\n+ url: S3CRET",
            "script S3CRET")) {
      String stored = AuditSecrets.ofDocumentError(error);
      assertThat(stored).isNotEmpty().doesNotContain("S3CRET");
      assertThat(AuditSecrets.ofDocumentError(stored)).isEqualTo(stored);
    }
  }
}
