package io.mailraft.admin.document;

import io.grpc.Status;
import io.mailraft.api.admin.TestReplyRequest;
import io.mailraft.api.admin.TestReplyResponse;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.delivery.reply.Classification;
import io.mailraft.delivery.reply.RuleClassifier;
import io.mailraft.mail.smtp.ReplyContext;
import io.mailraft.mail.smtp.SmtpReply;
import java.util.List;

/** Handler of {@code mailraft config test-reply}. */
public final class ReplyRpc {
  private static final int ADDRESS_CHARS_MAX = 320;

  private final RuleClassifier classifier;

  public ReplyRpc(RuleClassifier classifier) {
    this.classifier = classifier;
  }

  /** Throws INVALID_ARGUMENT if the reply is no refusal, or the document is invalid. */
  public TestReplyResponse handle(TestReplyRequest request) {
    try {
      SmtpReply reply = SmtpReply.parse(request.getReply());
      if (reply.code() < 400) {
        throw new IllegalArgumentException(
            reply.code() + " is no refusal; give a reply with a code from 400 to 599");
      }
      RuleClassifier used =
          request.getYaml().isEmpty()
              ? classifier
              : classifier.with(
                  ClusterDocumentYaml.parse(request.getYaml(), "cluster document").replies());
      ReplyContext context =
          new ReplyContext(
              ReplyContext.Stage.RCPT,
              List.of(address(request.getRecipient())),
              List.of(address(request.getSender())),
              List.of(),
              List.of());
      Classification found = used.classify(request.getHost(), reply.in(context));
      return TestReplyResponse.newBuilder()
          .setCategory(found.category().id())
          .setAction(found.action().id())
          .setRule(found.rule())
          .setText(found.text())
          .build();
    } catch (IllegalArgumentException | ConfigException e) {
      throw Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asRuntimeException();
    }
  }

  private static String address(String text) {
    if (text.length() > ADDRESS_CHARS_MAX) {
      throw new IllegalArgumentException(
          "an address has " + text.length() + " characters; the limit is " + ADDRESS_CHARS_MAX);
    }
    return text;
  }
}
