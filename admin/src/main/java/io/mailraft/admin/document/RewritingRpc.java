package io.mailraft.admin.document;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.mailraft.api.admin.RewrittenAddress;
import io.mailraft.api.admin.RewrittenRecipient;
import io.mailraft.api.admin.TestRewritingRequest;
import io.mailraft.api.admin.TestRewritingResponse;
import io.mailraft.api.log.Recipient;
import io.mailraft.config.address.MailAddress;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.document.CurrentSettings;
import io.mailraft.config.node.SmtpConfig;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.ingress.submission.ClientEnvelope;
import io.mailraft.ingress.submission.ClientInfo;
import io.mailraft.ingress.submission.IncomingMessage;
import io.mailraft.ingress.submission.InvalidContentException;
import io.mailraft.ingress.submission.SenderRights;
import io.mailraft.ingress.submission.SubmissionContext;
import io.mailraft.ingress.submission.SubmissionOptions;
import io.mailraft.ingress.submission.SubmissionPath;
import io.mailraft.policy.hook.HookChain;
import io.mailraft.policy.hook.HookDecision;
import io.mailraft.policy.hook.HookException;
import io.mailraft.policy.hook.RecipientAddress;
import io.mailraft.policy.rewriting.AddressTrial;
import io.mailraft.policy.rewriting.RewrittenMessage;
import io.mailraft.policy.srs.SrsSenders;
import io.mailraft.queue.model.QueueException;
import io.mailraft.router.Router;
import io.mailraft.runtime.memory.HeapBudget;
import io.mailraft.runtime.memory.HeapReservation;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Handler of {@code mailraft config test-rewriting}. */
public final class RewritingRpc {
  private static final int MESSAGE_BYTES_MAX = 4 << 20;
  private static final String PROTOCOL = "LOCAL";

  private final SmtpConfig listener;
  private final CurrentSettings current;
  private final BiFunction<ClusterDocumentSettings, SrsSenders, HookChain> hooks;
  private final Function<ClusterDocumentSettings, SrsSenders> senders;
  private final HeapBudget heap = new HeapBudget(Long.MAX_VALUE);

  /**
   * @param listener listener whose limits and name apply
   * @param current cluster document in force
   * @param hooks returns the hooks that rewrite mail by a document; the caller closes them
   * @param senders returns the senders of forwarded mail by a document; the caller closes them
   */
  public RewritingRpc(
      SmtpConfig listener,
      CurrentSettings current,
      BiFunction<ClusterDocumentSettings, SrsSenders, HookChain> hooks,
      Function<ClusterDocumentSettings, SrsSenders> senders) {
    this.listener = listener;
    this.current = current;
    this.hooks = hooks;
    this.senders = senders;
  }

  /** Throws INVALID_ARGUMENT if an address, the message or the document is invalid. */
  public TestRewritingResponse handle(TestRewritingRequest request) {
    try {
      ClusterDocumentSettings document =
          request.getYaml().isEmpty()
              ? current.get().orElse(ClusterDocumentSettings.NONE)
              : ClusterDocumentYaml.parse(request.getYaml(), "cluster document");
      SrsSenders forwarding = senders.apply(document);
      return request.getMessage().isEmpty()
          ? address(MailAddress.normalized(request.getAddress()), document, forwarding)
          : message(request, document, forwarding);
    } catch (IllegalArgumentException
        | ConfigException
        | InvalidContentException
        | HookException
        | QueueException e) {
      throw Status.INVALID_ARGUMENT
          .withDescription(String.valueOf(e.getMessage()))
          .asRuntimeException();
    }
  }

  private static TestRewritingResponse address(
      String address, ClusterDocumentSettings document, SrsSenders forwarding) {
    // Rules also apply to a name without a domain.
    if (MailAddress.of(address).or(() -> MailAddress.of(address + "@example.com")).isEmpty()) {
      throw new IllegalArgumentException("'" + address + "' " + MailAddress.problem(address));
    }
    TestRewritingResponse.Builder response = TestRewritingResponse.newBuilder();
    for (AddressTrial.Result result : AddressTrial.of(document.rewriting().addresses(), address)) {
      response.addAddresses(
          RewrittenAddress.newBuilder()
              .setPlace(result.place().id())
              .setAddress(result.address())
              .setRule(result.rule()));
    }
    if (forwarding.reverse(address) instanceof SrsSenders.Recipient.Original original) {
      response.setReturnedTo(original.address());
    } else if (forwarding.reverse(address) instanceof SrsSenders.Recipient.Refused refused) {
      response.setReturnedTo(refused.code() + " " + refused.enhancedCode() + " " + refused.text());
    }
    return response.build();
  }

  private TestRewritingResponse message(
      TestRewritingRequest request, ClusterDocumentSettings document, SrsSenders forwarding)
      throws QueueException, InvalidContentException, HookException {
    if (request.getMessage().size() > MESSAGE_BYTES_MAX) {
      throw new IllegalArgumentException(
          "the message has more than " + MESSAGE_BYTES_MAX + " bytes");
    }
    List<RecipientAddress> recipients =
        request.getRecipientsList().stream().map(RecipientAddress::of).toList();
    if (recipients.isEmpty()) {
      throw new IllegalArgumentException("the message has no recipients");
    }
    RewrittenMessage result = new RewrittenMessage();
    Router router = new Router(document.zones(), document.routingOrder());
    SubmissionContext context =
        new SubmissionContext(
            listener.name(),
            listener.limits(),
            true,
            false,
            new SubmissionPath(
                "",
                result,
                router::route,
                InstantSource.system(),
                heap,
                () -> hooks.apply(document, forwarding)));
    // Files often have the line ends of the system.
    byte[] content =
        request
            .getMessage()
            .toString(StandardCharsets.ISO_8859_1)
            .replace("\r\n", "\n")
            .replace("\n", "\r\n")
            .getBytes(StandardCharsets.ISO_8859_1);
    try (HeapReservation share = heap.share(listener.name());
        IncomingMessage message =
            new IncomingMessage(context, listener.hostname(), SubmissionOptions.NONE, share)) {
      message.write(content, 0, content.length);
      message.end();
      var _ =
          message.submit(
              new ClientInfo(
                  InetAddress.getLoopbackAddress(),
                  "",
                  "localhost",
                  PROTOCOL,
                  request.getAccount(),
                  "",
                  true,
                  SenderRights.UNLIMITED),
              new ClientEnvelope(
                  MailAddress.normalized(request.getSender()), recipients, true, true),
              HookDecision.NONE);
    }
    TestRewritingResponse.Builder response =
        TestRewritingResponse.newBuilder()
            .setSender(result.sender())
            .setMessage(ByteString.copyFrom(result.content()));
    for (Recipient recipient : result.recipients()) {
      response.addRecipients(
          RewrittenRecipient.newBuilder()
              .setAddress(recipient.getAddress())
              .setZone(recipient.getZone())
              .setMailFrom(
                  forwarding.forward(result.sender(), recipient.getZone())
                          instanceof SrsSenders.Sender.Rewritten rewritten
                      ? rewritten.address()
                      : result.sender()));
    }
    return response.build();
  }
}
