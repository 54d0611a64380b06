package io.mailraft.delivery.dns;

import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.xbill.DNS.ExtendedResolver;
import org.xbill.DNS.MXRecord;
import org.xbill.DNS.Message;
import org.xbill.DNS.Record;
import org.xbill.DNS.Resolver;
import org.xbill.DNS.Section;

/**
 * Resolver that removes records from very long answers. Anybody can publish thousands of records
 * for one name, and dnsjava compares each of them with all others, which takes seconds of CPU time.
 *
 * <p>If this node validates signatures, those of a shortened answer are invalid, so that the lookup
 * fails.
 */
final class LimitingResolver extends ExtendedResolver {
  /** Limit of the records in each section of an answer. */
  static final int RECORDS_MAX = 100;

  LimitingResolver(List<Resolver> resolvers) {
    super(resolvers);
  }

  @Override
  public CompletionStage<Message> sendAsync(Message query, Executor executor) {
    CompletionStage<Message> answer =
        super.sendAsync(query, executor).thenApply(LimitingResolver::shorten);
    return executor instanceof ValidationBudget budget ? budget.charge(answer) : answer;
  }

  private static Message shorten(Message answer) {
    for (int section : List.of(Section.ANSWER, Section.AUTHORITY, Section.ADDITIONAL)) {
      List<Record> records = answer.getSection(section);
      if (records.size() > RECORDS_MAX) {
        List<Record> kept =
            records.stream()
                .sorted(Comparator.comparingInt(LimitingResolver::rank))
                .limit(RECORDS_MAX)
                .toList();
        answer.removeAllRecords(section);
        kept.forEach(record -> answer.addRecord(record, section));
      }
    }
    return answer;
  }

  /** Returns the order in which records are kept: aliases and others, then the preferred hosts. */
  private static int rank(Record record) {
    return record instanceof MXRecord mx ? 1 + mx.getPriority() : 0;
  }
}
