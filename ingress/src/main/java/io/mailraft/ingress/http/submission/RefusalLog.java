package io.mailraft.ingress.http.submission;

import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.ingress.compose.MailEnvelope;
import io.mailraft.ingress.http.server.ApiException;
import io.mailraft.ingress.http.server.ClientDisconnectedException;
import io.mailraft.ingress.submission.MessageLog;
import io.mailraft.mail.InputException;
import io.mailraft.queue.model.QueueException;
import java.io.IOException;
import java.util.Optional;

/** Entries of the message log for messages that were refused over HTTP. */
public final class RefusalLog {
  private RefusalLog() {}

  /** Submission of one message. */
  @FunctionalInterface
  public interface Submission<T> {
    /** Submits the message. */
    T run() throws IOException, QueueException;
  }

  /**
   * Runs a submission and logs its failure.
   *
   * @param mail envelope, if it is known before the content
   */
  public static <T> T logged(
      HttpSubmissionContext context,
      ApiClient client,
      Optional<MailEnvelope> mail,
      Submission<T> submission)
      throws IOException, QueueException {
    try {
      return submission.run();
    } catch (ClientDisconnectedException e) {
      throw e; // The client gave up; nothing was refused.
    } catch (IOException | QueueException e) {
      MessageLog.refused(
          client
              .clientInfo()
              .refused(
                  context.context().listener(),
                  mail.map(MailEnvelope::sender).orElse(""),
                  mail.map(envelope -> envelope.recipients().size()).orElse(0),
                  reply(e)));
      throw e;
    }
  }

  private static String reply(Exception failure) {
    return switch (failure) {
      case QueueException e -> e.reason().code() + " " + e.reason().enhanced() + " " + e.text();
      case ApiException e -> e.code() + ": " + e.getMessage();
      case InputException e -> e.fault().code() + ": " + e.getMessage();
      default -> HttpStatus.SERVICE_UNAVAILABLE + ": " + failure.getMessage();
    };
  }
}
