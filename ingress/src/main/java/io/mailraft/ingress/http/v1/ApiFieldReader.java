package io.mailraft.ingress.http.v1;

import io.mailraft.ingress.compose.MessageDraftReader;
import io.mailraft.ingress.submission.SubmissionOptions;
import io.mailraft.mail.InputException;
import io.mailraft.queue.model.RequestKey;
import java.time.Instant;
import java.util.Optional;

/** Reader of the fields in which an API differs from Nodemailer's format. */
public interface ApiFieldReader extends MessageDraftReader.Extras {
  /** Returns the requested time of delivery, if one was given. */
  Optional<Instant> sendAtGiven();

  /**
   * Returns the options after the whole message was read.
   *
   * @throws InputException if they contradict each other
   */
  SubmissionOptions options(Optional<RequestKey> key) throws InputException;
}
