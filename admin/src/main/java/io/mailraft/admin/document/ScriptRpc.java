package io.mailraft.admin.document;

import io.grpc.Status;
import io.mailraft.api.admin.FunctionDecision;
import io.mailraft.api.admin.TestScriptRequest;
import io.mailraft.api.admin.TestScriptResponse;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.hook.ScriptConfig;
import io.mailraft.policy.hook.ScriptTrial;
import io.mailraft.policy.script.Script;
import io.mailraft.policy.script.ScriptException;
import java.net.InetAddress;
import java.util.Optional;

/** Handler of {@code mailraft config test-script}, and check of scripts in new documents. */
public final class ScriptRpc {
  private static final String LOOPBACK = "127.0.0.1";

  private ScriptRpc() {}

  /** Returns why a script of a document is invalid; empty if all are valid. */
  static Optional<String> problem(ClusterDocumentSettings document) {
    for (ScriptConfig script : document.hooks().scripts()) {
      try {
        var _ = Script.compile("hooks.scripts." + script.name() + ".code", script.code());
      } catch (ScriptException e) {
        return Optional.ofNullable(e.getMessage());
      }
    }
    return Optional.empty();
  }

  /** Throws INVALID_ARGUMENT if the script is invalid or fails. */
  public static TestScriptResponse handle(TestScriptRequest request) {
    try {
      if (request.getRecipientsCount() == 0) {
        throw new IllegalArgumentException("the message needs a recipient");
      }
      ScriptTrial trial =
          ScriptTrial.run(
              request.getName().isEmpty() ? "script" : request.getName(),
              request.getCode(),
              new ScriptTrial.Sample(
                  InetAddress.ofLiteral(
                      request.getAddress().isEmpty() ? LOOPBACK : request.getAddress()),
                  request.getAccount(),
                  request.getSender(),
                  request.getRecipientsList(),
                  request.getHeaders()));
      TestScriptResponse.Builder response =
          TestScriptResponse.newBuilder()
              .setSender(trial.sender())
              .addAllRecipients(trial.recipients())
              .setHeaders(trial.headers());
      trial
          .decisions()
          .forEach((function, decision) ->
              response.addDecisions(
                  FunctionDecision.newBuilder().setFunction(function).setDecision(decision)));
      return response.build();
    } catch (IllegalArgumentException | ScriptException e) {
      throw Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asRuntimeException();
    }
  }
}
