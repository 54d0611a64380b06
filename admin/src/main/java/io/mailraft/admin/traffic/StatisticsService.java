package io.mailraft.admin.traffic;

import static io.mailraft.admin.call.ErrorStatus.respond;

import io.grpc.stub.StreamObserver;
import io.mailraft.admin.call.NodeQuestions;
import io.mailraft.api.LogLines;
import io.mailraft.api.admin.AddSampleStatisticsRequest;
import io.mailraft.api.admin.AddSampleStatisticsResponse;
import io.mailraft.api.admin.ExportStatisticsResponse;
import io.mailraft.api.admin.GetStatisticsRequest;
import io.mailraft.api.admin.GetStatisticsResponse;
import io.mailraft.api.admin.GroupRepliesRequest;
import io.mailraft.api.admin.GroupRepliesResponse;
import io.mailraft.api.admin.SearchLogRequest;
import io.mailraft.api.admin.SearchLogResponse;
import io.mailraft.api.admin.StatisticsGrpc;
import io.mailraft.api.csv.StatisticsCsv;
import io.mailraft.api.link.LogAnswer;
import io.mailraft.api.link.LogQuestion;
import io.mailraft.api.link.NodeQuestion;
import io.mailraft.config.value.MessageIdField;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.query.ReadMeter;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.runtime.task.Turn;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.security.domain.FeedbackIds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.function.Function;

/** gRPC service for the statistics and the delivery log. */
public final class StatisticsService extends StatisticsGrpc.StatisticsImplBase {
  /** Queries at a time. Each can have tens of megabytes in the heap (I13). */
  private static final int QUERIES_MAX = 2;

  /** Limit of an export, which is one text in the heap. */
  private static final int EXPORT_MIB_MAX = 16;

  private static final int LINES_DEFAULT = 100;
  private static final int LINES_MAX = 1_000;
  private static final int TEXT_CHARS_MAX = 1_000;

  /** A node waits for its turn, and then reads at least one file. */
  private static final Duration SEARCH_TIMEOUT = Duration.ofSeconds(8);

  /** Time after which a search for replies returns what it has found. */
  private static final Duration REPLIES_TIME = Duration.ofSeconds(2);

  private final QueueAdministration queue;
  private final FeedbackIds feedbackIds;
  private final NodeQuestions nodes;
  private final Semaphore queries = new Semaphore(QUERIES_MAX, true);

  public StatisticsService(QueueAdministration queue, FeedbackIds feedbackIds) {
    this.feedbackIds = feedbackIds;
    this.queue = queue;
    this.nodes = new NodeQuestions(queue);
  }

  @Override
  public void getStatistics(
      GetStatisticsRequest request, StreamObserver<GetStatisticsResponse> observer) {
    respond(observer, () -> read(checked(request)));
  }

  @Override
  public void exportStatistics(
      GetStatisticsRequest request, StreamObserver<ExportStatisticsResponse> observer) {
    respond(observer, () -> ExportStatisticsResponse.newBuilder().setCsv(export(request)).build());
  }

  private String export(GetStatisticsRequest request) throws InterruptedException {
    StringBuilder text = new StringBuilder();
    for (StatisticsCsv csv = new StatisticsCsv(checked(request)); csv.hasNext(); ) {
      text.append(csv.add(read(csv.request())));
      if (text.length() > EXPORT_MIB_MAX << 20) {
        throw new IllegalArgumentException(
            "the export has more than "
                + EXPORT_MIB_MAX
                + " MiB; shorten the period, or run \"mailraft stats --csv\"");
      }
    }
    return text.toString();
  }

  private GetStatisticsRequest checked(GetStatisticsRequest request) throws InterruptedException {
    return query(meter -> {
      // The statistics ignore the case of a zone.
      String zone = AsciiCase.lower(request.getZone());
      queue.names(meter).check(request.getAccount(), request.getSenderDomain(), zone);
      return request;
    });
  }

  private GetStatisticsResponse read(GetStatisticsRequest request) throws InterruptedException {
    return query(meter -> {
      Function<GetStatisticsRequest, GetStatisticsResponse> read =
          each -> queue.statistics(each, OwnerFilter.ALL, meter);
      return read.apply(
          request.getFeedbackId().isEmpty()
              ? request
              : new FeedbackIdSearch(feedbackIds, queue.accounts(), read).resolve(request));
    });
  }

  /** Runs a long read, which leaves the cores to other work in between. */
  private <T> T query(Function<ReadMeter, T> read) throws InterruptedException {
    Turn turn = new Turn();
    queries.acquire();
    try {
      return read.apply(
          new ReadMeter() {
            @Override
            public boolean count(long bytes) {
              turn.count(bytes);
              return turn.isOver();
            }

            @Override
            public void await() {
              turn.spend(0);
            }
          });
    } finally {
      queries.release();
    }
  }

  @Override
  public void groupReplies(
      GroupRepliesRequest request, StreamObserver<GroupRepliesResponse> observer) {
    respond(
        observer,
        () ->
            query(meter -> {
              queue
                  .names(meter)
                  .check(request.getAccount(), request.getSenderDomain(), request.getZone());
              return queue.history(OwnerFilter.ALL, meter).replies(request, REPLIES_TIME);
            }));
  }

  @Override
  public void addSampleStatistics(
      AddSampleStatisticsRequest request, StreamObserver<AddSampleStatisticsResponse> observer) {
    respond(
        observer,
        () -> {
          queue.addSampleStatistics(request.getSamplesList());
          return AddSampleStatisticsResponse.getDefaultInstance();
        });
  }

  @Override
  public void searchLog(SearchLogRequest request, StreamObserver<SearchLogResponse> observer) {
    respond(observer, () -> search(request));
  }

  private SearchLogResponse search(SearchLogRequest request) {
    String text = request.getText().strip();
    int limit = request.getLimit() == 0 ? LINES_DEFAULT : request.getLimit();
    if (MessageIdField.bare(text).isEmpty() || text.length() > TEXT_CHARS_MAX) {
      throw new IllegalArgumentException("text: must be an address, a Message-ID or a message id");
    }
    if (limit < 1 || limit > LINES_MAX) {
      throw new IllegalArgumentException("limit: must be 1 to " + LINES_MAX);
    }
    LogQuestion question =
        LogQuestion.newBuilder()
            .setText(text)
            .setFromMillis(request.getFromMillis())
            .setToMillis(request.getToMillis())
            .setLimit(limit)
            .build();
    Map<String, NodeQuestion> questions = new TreeMap<>();
    for (Member member : queue.members().present()) {
      if (request.getCursorCount() == 0 || request.containsCursor(member.name())) {
        questions.put(
            member.name(),
            NodeQuestion.newBuilder()
                .setLog(
                    question.toBuilder().setBefore(request.getCursorOrDefault(member.name(), "")))
                .build());
      }
    }
    NodeQuestions.Answers answers = nodes.ask(questions, SEARCH_TIMEOUT);
    SearchLogResponse.Builder response =
        SearchLogResponse.newBuilder()
            .addAllMissingNodes(answers.missing())
            .setEnabled(
                queue.settings().filter(document -> document.deliveryLog().enabled()).isPresent());
    List<String> lines = new ArrayList<>();
    answers
        .byNode()
        .forEach((node, answer) -> {
          LogAnswer found = answer.getLog();
          lines.addAll(found.getLinesList());
          if (found.getDamaged()) {
            response.addMissingNodes(node);
          }
          response.setTruncated(response.getTruncated() || found.getTruncated());
          if (!found.getNext().isEmpty()) {
            response.putNext(node, found.getNext());
          }
        });
    return response.addAllLines(LogLines.sorted(lines)).build();
  }
}
