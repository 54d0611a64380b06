package io.mailraft.admin.traffic;

import io.mailraft.api.admin.GetStatisticsRequest;
import io.mailraft.api.admin.GetStatisticsResponse;
import io.mailraft.api.admin.StatisticsRow;
import io.mailraft.queue.model.AccountDirectory;
import io.mailraft.security.domain.FeedbackIds;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Search for the tag or the account behind a part of the field Feedback-ID. A hash cannot be
 * reversed, so the search tries the names in the statistics.
 */
record FeedbackIdSearch(
    FeedbackIds ids,
    AccountDirectory accounts,
    Function<GetStatisticsRequest, GetStatisticsResponse> statistics) {
  private static final int PAGE_ROWS = 5_000;

  /**
   * Returns a request for the row of the tag or account that the feedback id of a request means.
   *
   * @throws IllegalArgumentException if the statistics of the period have no such name
   */
  GetStatisticsRequest resolve(GetStatisticsRequest request) {
    String id = request.getFeedbackId();
    if (!request.getBy().isEmpty()
        || !request.getTag().isEmpty()
        || !request.getAccount().isEmpty()) {
      throw new IllegalArgumentException("a feedback id excludes by, tag and account");
    }
    int dot = id.indexOf('.');
    if (dot < 0) {
      String account =
          find(
              request,
              "account",
              name -> ids.ofAccount(accounts.idOfName().apply(name).orElse(name)).equals(id));
      return request.toBuilder().setBy("account").setAccount(account).build();
    }
    String tag =
        find(request, "tag", name -> ids.ofTag(id.substring(0, dot), name).equals(Optional.of(id)));
    return request.toBuilder().setBy("tag").setTag(tag).build();
  }

  private String find(GetStatisticsRequest request, String property, Predicate<String> matches) {
    GetStatisticsRequest.Builder page =
        GetStatisticsRequest.newBuilder()
            .setBy(property)
            .setFromMillis(request.getFromMillis())
            .setToMillis(request.getToMillis())
            .setLimit(PAGE_ROWS)
            .setPaged(true);
    do {
      GetStatisticsResponse rows = statistics.apply(page.build());
      Optional<String> found =
          rows.getRowsList().stream()
              .map(StatisticsRow::getName)
              .filter(name -> !name.isEmpty() && matches.test(name))
              .findFirst();
      if (found.isPresent()) {
        return found.get();
      }
      page.setCursor(rows.getNext());
    } while (!page.getCursor().isEmpty());
    throw new IllegalArgumentException(
        "no %s in this period has this feedback id; give one part of the field, or an earlier start"
            .formatted(property));
  }
}
