package io.mailraft.ingress;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.ingress.submission.SubmissionRules;
import io.mailraft.queue.Queue;
import java.util.Optional;
import java.util.Set;

/** Rules for the messages of clients, from the cluster document and the queue. */
final class ClusterSubmissionRules implements SubmissionRules {
  private final Queue queue;

  ClusterSubmissionRules(Queue queue) {
    this.queue = queue;
  }

  @Override
  public Optional<String> chargeHighPriority(String account, int recipients) {
    return queue.chargeHighPriority(account, recipients);
  }

  @Override
  public Set<String> keptFields(Optional<String> accountId) {
    return Set.of();
  }

  @Override
  public boolean offersUnsubscribe() {
    return queue.settings().flatMap(ClusterDocumentSettings::unsubscribe).isPresent();
  }
}
