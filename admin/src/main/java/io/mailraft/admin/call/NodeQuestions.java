package io.mailraft.admin.call;

import com.google.common.collect.Maps;
import io.mailraft.api.link.NodeAnswer;
import io.mailraft.api.link.NodeQuestion;
import io.mailraft.api.link.SitesAnswer;
import io.mailraft.api.link.SitesQuestion;
import io.mailraft.queue.QueueStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Questions to several nodes at once. Thread-safe. */
public final class NodeQuestions {
  private static final Logger LOG = LoggerFactory.getLogger(NodeQuestions.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private final QueueStatus queue;

  public NodeQuestions(QueueStatus queue) {
    this.queue = queue;
  }

  /**
   * Answers by node.
   *
   * @param missing nodes that did not answer in time, or are too old for the question
   */
  public record Answers(Map<String, NodeAnswer> byNode, List<String> missing) {

    /** Returns the sites of the nodes. */
    public Map<String, SitesAnswer> sites() {
      Map<String, SitesAnswer> sites = new TreeMap<>();
      byNode.forEach((node, answer) -> sites.put(node, answer.getSites()));
      return sites;
    }
  }

  /** Returns the sites to which the nodes deliver mail of a zone; empty for all zones. */
  public Answers sites(String zone) {
    return sites(zone, TIMEOUT);
  }

  /** Like {@link #sites(String)}, with another time for the answers. */
  public Answers sites(String zone, Duration timeout) {
    NodeQuestion question =
        NodeQuestion.newBuilder().setSites(SitesQuestion.newBuilder().setZone(zone)).build();
    return ask(Maps.toMap(queue.cluster().liveNames(), _ -> question), timeout);
  }

  /** Asks all live nodes, and waits for the answers. */
  public Answers ask(NodeQuestion question) {
    return ask(queue.cluster().liveNames(), question);
  }

  /** Asks some nodes, and waits for the answers. */
  public Answers ask(Collection<String> nodes, NodeQuestion question) {
    return ask(Maps.toMap(nodes, _ -> question), TIMEOUT);
  }

  /** Asks each of some nodes its own question, and waits for the answers. */
  public Answers ask(Map<String, NodeQuestion> questions, Duration timeout) {
    Map<String, CompletableFuture<NodeAnswer>> asked = new TreeMap<>();
    questions.forEach((node, question) ->
        asked.put(
            node, queue.ask(node, question).orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)));
    Map<String, NodeAnswer> answers = new TreeMap<>();
    List<String> missing = new ArrayList<>();
    asked.forEach((node, answer) -> {
      try {
        answers.put(node, answer.join());
      } catch (CompletionException e) {
        LOG.debug("no answer from a node node={}", node, e);
        missing.add(node);
      }
    });
    return new Answers(answers, missing);
  }
}
