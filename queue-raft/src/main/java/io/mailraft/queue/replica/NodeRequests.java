package io.mailraft.queue.replica;

import io.mailraft.api.actions.RefusalReport;
import io.mailraft.api.link.Explain;
import io.mailraft.api.link.Explained;
import io.mailraft.api.link.HealthQuestion;
import io.mailraft.api.link.HealthReport;
import io.mailraft.api.link.NodeAnswer;
import io.mailraft.api.link.NodeQuestion;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Handlers of the requests that concern a node, not one of its Raft groups. They must not block.
 *
 * @param refusals handles reports of refusals if this node leads the control group
 * @param explainer returns what a delivery waits for on this node
 * @param answerer answers requests about this node
 */
public record NodeRequests(
    Consumer<RefusalReport> refusals,
    Function<Explain, CompletableFuture<Explained>> explainer,
    Function<NodeQuestion, CompletableFuture<NodeAnswer>> answerer) {

  /** Returns these handlers, with one that answers the question about the health of this node. */
  NodeRequests withHealth(Function<HealthQuestion, HealthReport> health) {
    return new NodeRequests(
        refusals,
        explainer,
        question ->
            question.hasHealth()
                ? CompletableFuture.completedFuture(
                    NodeAnswer.newBuilder().setHealth(health.apply(question.getHealth())).build())
                : answerer.apply(question));
  }
}
