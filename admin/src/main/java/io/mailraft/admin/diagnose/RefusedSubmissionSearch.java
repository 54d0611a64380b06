package io.mailraft.admin.diagnose;

import com.google.common.collect.Maps;
import io.mailraft.admin.call.NodeQuestions;
import io.mailraft.api.admin.RefusedSubmission;
import io.mailraft.api.admin.RefusedSubmissionList;
import io.mailraft.api.link.NodeAnswer;
import io.mailraft.api.link.NodeQuestion;
import io.mailraft.api.link.RefusedQuestion;
import io.mailraft.ingress.submission.RefusedSubmissions;
import io.mailraft.queue.QueueStatus;
import io.mailraft.queue.model.OwnerFilter;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;

/** Search in the submissions that the nodes have refused. Thread-safe. */
record RefusedSubmissionSearch(QueueStatus queue) {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /**
   * Returns the newest refused submissions of all nodes.
   *
   * @param address sender or recipient, or @ and a domain; empty for any
   * @param owners must not depend on an API key
   * @param limit is lowered to {@link RefusedSubmissions#LIMIT_MAX}
   */
  RefusedSubmissionList find(String address, OwnerFilter owners, int limit) {
    int listed = Math.min(limit, RefusedSubmissions.LIMIT_MAX);
    NodeQuestion question =
        NodeQuestion.newBuilder()
            .setRefused(
                RefusedQuestion.newBuilder()
                    .setAddress(address)
                    .setLimit(listed)
                    .setAllOwners(owners.all())
                    .setOwner(owners.owner().orElse("")))
            .build();
    // Also nodes without a lease, because a sick node refuses most.
    NodeQuestions.Answers answers =
        new NodeQuestions(queue)
            .ask(Maps.toMap(queue.cluster().nodes().keySet(), _ -> question), TIMEOUT);
    List<RefusedSubmissionList> lists =
        answers.byNode().values().stream().map(NodeAnswer::getRefused).toList();
    List<RefusedSubmission> found =
        lists.stream()
            .flatMap(list -> list.getSubmissionsList().stream())
            .sorted(Comparator.comparingLong(RefusedSubmission::getTimeMillis).reversed())
            .toList();
    return RefusedSubmissionList.newBuilder()
        .addAllSubmissions(found.stream().limit(listed).map(this::withAccountName).toList())
        .setMore(found.size() > listed || lists.stream().anyMatch(RefusedSubmissionList::getMore))
        .addAllMissingNodes(answers.missing())
        .build();
  }

  private RefusedSubmission withAccountName(RefusedSubmission submission) {
    return submission.getAccount().isEmpty()
        ? submission
        : submission.toBuilder()
            .setAccount(queue.accounts().label(submission.getAccount()))
            .build();
  }
}
