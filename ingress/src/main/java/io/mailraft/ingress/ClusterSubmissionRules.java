package io.mailraft.ingress;

import com.google.common.collect.Sets;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.ingress.submission.SubmissionRules;
import io.mailraft.queue.Queue;
import io.mailraft.queue.statistics.SenderActions.Restriction;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Rules for the messages of clients, from the cluster document and the queue. */
final class ClusterSubmissionRules implements SubmissionRules {
  private final Queue queue;
  private final Function<String, Set<String>> accountFields;

  ClusterSubmissionRules(Queue queue, Function<String, Set<String>> accountFields) {
    this.queue = queue;
    this.accountFields = accountFields;
  }

  @Override
  public Optional<String> chargeHighPriority(String account, int recipients) {
    return queue.chargeHighPriority(account, recipients);
  }

  @Override
  public Set<String> keptFields(Optional<String> accountId) {
    Set<String> ofOperator =
        queue.settings().orElse(ClusterDocumentSettings.NONE).webhooks().headerFields();
    return accountId
        .map(accountFields)
        .<Set<String>>map(own -> Sets.union(ofOperator, own))
        .orElse(ofOperator);
  }

  @Override
  public boolean offersUnsubscribe() {
    return queue.settings().flatMap(ClusterDocumentSettings::unsubscribe).isPresent();
  }

  @Override
  public Restriction restriction(String account) {
    return queue.senderActions().restriction(account);
  }
}
