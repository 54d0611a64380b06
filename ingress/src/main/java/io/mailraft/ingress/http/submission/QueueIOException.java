package io.mailraft.ingress.http.submission;

import io.mailraft.queue.model.QueueException;
import java.io.IOException;

/** Wrapper of a {@link QueueException} for streams that can throw only {@link IOException}. */
public final class QueueIOException extends IOException {
  private static final long serialVersionUID = 1L;

  private final QueueException rejection;

  public QueueIOException(QueueException rejection) {
    super(rejection);
    this.rejection = rejection;
  }

  QueueException rejection() {
    return rejection;
  }
}
