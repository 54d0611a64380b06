package io.mailraft.ingress.submission;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.queue.model.Flows;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.queue.submit.ForwardingSubmission;
import io.mailraft.queue.submit.ForwardingUpload;
import io.mailraft.queue.submit.MessageSubmission;
import io.mailraft.queue.submit.Upload;
import io.mailraft.runtime.flow.Flow;
import io.mailraft.runtime.task.Overload;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/** Submissions whose commits pass an {@link AcceptanceLimiter}. */
public final class LimitedSubmission extends ForwardingSubmission {
  /** Well below the timeouts of HTTP clients. */
  private static final Duration WAIT_MAX = Duration.ofSeconds(5);

  private final AcceptanceLimiter limiter;
  private final ToIntFunction<String> weights;

  /**
   * @param overload returns the effect on delivery, given the duration of a recent commit
   * @param weights returns the weight of an account
   */
  public LimitedSubmission(
      MessageSubmission queue,
      Function<Duration, Overload> overload,
      ToIntFunction<String> weights,
      MeterRegistry metrics) {
    super(queue);
    this.limiter = new AcceptanceLimiter(overload, WAIT_MAX, System::nanoTime);
    this.weights = weights;
    Gauge.builder("mailraft.acceptance.waiting", limiter::waiting)
        .description("messages whose acceptance waits because delivery lacks CPU time")
        .register(metrics);
  }

  @Override
  public Upload begin(Optional<RequestKey> key) throws QueueException {
    return limited(queue.begin(key));
  }

  private Upload limited(Upload begun) {
    return new ForwardingUpload(begun) {
      @Override
      public MessageId commit(Envelope envelope, List<Recipient> recipients) throws QueueException {
        Flow flow = new Flow(Flows.sender(envelope), Flows.priority(envelope.getPriority()));
        return limiter.commit(
            flow,
            weights.applyAsInt(envelope.getUser()),
            () -> upload.commit(envelope, recipients));
      }
    };
  }
}
