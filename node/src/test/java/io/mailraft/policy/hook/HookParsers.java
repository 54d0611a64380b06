package io.mailraft.policy.hook;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.mailraft.api.log.DkimKey;
import io.mailraft.mail.header.EditableHeaders;
import io.mailraft.mail.header.MimeParsers;
import io.mailraft.plugin.Client;
import io.mailraft.plugin.Message;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class HookParsers {

  private static final Client CLIENT =
      new Client(
          "feeder",
          InetAddress.getLoopbackAddress(),
          "ESMTP",
          "client.example",
          "",
          Optional.empty());

  private HookParsers() {}

  /** Returns a message as hooks get it. */
  public static Message message(EditableHeaders fields) {
    return new MessageView(
        new HookMessage(
            "1",
            CLIENT,
            "a@example.com",
            List.of(new RecipientAddress("b@example.com", "example.com")),
            10_000,
            fields,
            _ -> "default",
            HookDecision.NONE,
            List.of()));
  }

  public static Message message() {
    return message(MimeParsers.fields("Subject: a\r\n\r\n".getBytes(US_ASCII)).orElseThrow());
  }

  public static Object policyAnswer(byte[] json) throws IOException {
    PolicyAnswer answer = PolicyAnswer.parse(json);
    answer.change(message());
    return answer.decision();
  }

  public static Object zoneMtaAnswer(byte[] json) throws IOException, HookException {
    return HookDecisionReader.read(json, (_, _, _) -> DkimKey.getDefaultInstance());
  }
}
