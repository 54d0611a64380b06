package io.mailraft.admin.document;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.admin.TestReplyRequest;
import io.mailraft.api.admin.TestReplyResponse;
import io.mailraft.delivery.reply.RuleClassifier;
import org.junit.jupiter.api.Test;

final class ReplyRpcTest {
  private static final String YAML =
      "zones: { default: {} }\nreplies: [{ match: ink, host: '*.example.net', action: defer }]";

  private final ReplyRpc rpc = new ReplyRpc(new RuleClassifier());

  private TestReplyResponse test(String reply, String host, String yaml) {
    return rpc.handle(
        TestReplyRequest.newBuilder().setReply(reply).setHost(host).setYaml(yaml).build());
  }

  @Test
  void the_rules_of_a_document_can_be_tried_before_it_is_applied() {
    String reply = "550 5.2.2 Mailbox full of ink";
    assertThat(test(reply, "mx1.example.net", "").getAction()).isEqualTo("bounce");
    TestReplyResponse tried = test(reply, "mx1.example.net", YAML);
    assertThat(tried.getCategory()).isEqualTo("mailbox_full");
    assertThat(tried.getAction()).isEqualTo("defer");
    assertThat(tried.getRule()).isEqualTo("'ink' in replies of the cluster document");
    assertThat(test(reply, "mx1.example.org", YAML).getAction()).isEqualTo("bounce");
  }

  @Test
  void other_texts_and_invalid_documents_are_rejected_with_a_reason() {
    assertThatThrownBy(() -> test("Mailbox full", "", ""))
        .hasMessageContaining("does not begin with an SMTP reply code");
    assertThatThrownBy(() -> test("250 Ok", "", "")).hasMessageContaining("250 is no refusal");
    assertThatThrownBy(() -> test("550 No", "", "replies: [{ match: '(' }]"))
        .hasMessageContaining("is not a valid RE2 expression");
  }

  @Test
  void the_recipient_is_replaced_before_rules_are_tried() {
    TestReplyResponse tried =
        rpc.handle(
            TestReplyRequest.newBuilder()
                .setReply("552 5.2.2 Mailbox full: ink")
                .setHost("mx1.example.net")
                .setRecipient("ink@example.net")
                .setYaml(YAML)
                .build());
    assertThat(tried.getAction()).isEqualTo("bounce");
    assertThat(tried.getText()).isEqualTo("552 5.2.2 mailbox full: <address>");
  }
}
