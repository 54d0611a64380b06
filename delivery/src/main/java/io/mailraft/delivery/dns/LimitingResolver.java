package io.mailraft.delivery.dns;

import java.io.ByteArrayOutputStream;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.xbill.DNS.ExtendedResolver;
import org.xbill.DNS.MXRecord;
import org.xbill.DNS.Message;
import org.xbill.DNS.Record;
import org.xbill.DNS.Resolver;
import org.xbill.DNS.SPFRecord;
import org.xbill.DNS.Section;
import org.xbill.DNS.TXTRecord;

/**
 * Resolver that removes records from very long answers. Anybody can publish thousands of records
 * for one name, and dnsjava compares each of them with all others, which takes seconds of CPU time.
 * It also joins very many strings of text records, because each string is an array in the heap.
 *
 * <p>If this node validates signatures, those of a shortened answer are invalid, so that the lookup
 * fails.
 */
final class LimitingResolver extends ExtendedResolver {
  /** Limit of the records in each section of an answer. */
  static final int RECORDS_MAX = 100;

  /** Number of strings in the text records of a section above which they are joined. */
  static final int STRINGS_MAX = 500;

  private static final int STRING_BYTES_MAX = 255;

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
      boolean joins = records.stream().mapToInt(LimitingResolver::strings).sum() > STRINGS_MAX;
      if (joins || records.size() > RECORDS_MAX) {
        List<Record> kept =
            records.stream()
                .sorted(Comparator.comparingInt(LimitingResolver::rank))
                .limit(RECORDS_MAX)
                .map(record -> joins && strings(record) > 0 ? joined(record) : record)
                .toList();
        answer.removeAllRecords(section);
        kept.forEach(record -> answer.addRecord(record, section));
      }
    }
    return answer;
  }

  private static int strings(Record record) {
    return switch (record) {
      case TXTRecord text -> text.getStringsAsByteArrays().size();
      case SPFRecord text -> text.getStringsAsByteArrays().size();
      default -> 0;
    };
  }

  /** Returns a text record with the same text in as few strings as possible. */
  private static Record joined(Record record) {
    byte[] strings = record.rdataToWireCanonical();
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    for (int i = 0; i < strings.length; i += 1 + Byte.toUnsignedInt(strings[i])) {
      text.write(strings, i + 1, Byte.toUnsignedInt(strings[i]));
    }
    byte[] bytes = text.toByteArray();
    ByteArrayOutputStream data = new ByteArrayOutputStream();
    int start = 0;
    do {
      int length = Math.min(STRING_BYTES_MAX, bytes.length - start);
      data.write(length);
      data.write(bytes, start, length);
      start += length;
    } while (start < bytes.length);
    return Record.newRecord(
        record.getName(),
        record.getType(),
        record.getDClass(),
        record.getTTL(),
        data.toByteArray());
  }

  /** Returns the order in which records are kept: aliases and others, then the preferred hosts. */
  private static int rank(Record record) {
    return record instanceof MXRecord mx ? 1 + mx.getPriority() : 0;
  }
}
