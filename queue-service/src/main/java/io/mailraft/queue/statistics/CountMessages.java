package io.mailraft.queue.statistics;

import com.google.protobuf.Descriptors.FieldDescriptor;
import io.mailraft.api.admin.DeliveryStatistics;
import io.mailraft.api.admin.SampleStatistics;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.stored.Tally;
import io.mailraft.queue.model.ReplyCategories;
import io.mailraft.queue.shard.row.Counts;
import io.mailraft.queue.shard.row.Counts.Counter;
import io.mailraft.runtime.text.AsciiCase;
import java.util.List;
import java.util.stream.Stream;

/** Conversions between counts and the messages of the admin API. */
final class CountMessages {
  private static final List<ReplyCategory> CATEGORIES =
      Stream.of(io.mailraft.config.receiver.ReplyCategory.values())
          .map(ReplyCategories::stored)
          .toList();

  private CountMessages() {}

  static DeliveryStatistics of(Counts counts) {
    DeliveryStatistics.Builder sum = DeliveryStatistics.newBuilder();
    for (Counter counter : Counter.values()) {
      sum.setField(field(counter), counts.get(counter));
    }
    for (int range = 0; range < Counts.TIMES; range++) {
      sum.addTimes(counts.time(range));
    }
    for (ReplyCategory category : CATEGORIES) {
      if (counts.refusals(true, category) > 0) {
        sum.putBounces(ReplyCategories.name(category), counts.refusals(true, category));
      }
      if (counts.refusals(false, category) > 0) {
        sum.putDeferrals(ReplyCategories.name(category), counts.refusals(false, category));
      }
    }
    return sum.build();
  }

  private static FieldDescriptor field(Counter counter) {
    return DeliveryStatistics.getDescriptor().findFieldByName(AsciiCase.lower(counter.name()));
  }

  static Tally tally(SampleStatistics sample) {
    DeliveryStatistics sum = sample.getSum();
    Counts counts = new Counts();
    for (Counter counter : Counter.values()) {
      counts.add(counter, (Long) sum.getField(field(counter)));
    }
    for (int range = 0; range < Math.min(Counts.TIMES, sum.getTimesCount()); range++) {
      counts.addTime(range, sum.getTimes(range));
    }
    for (ReplyCategory category : CATEGORIES) {
      counts.addRefusals(
          true, category.getNumber(), sum.getBouncesOrDefault(ReplyCategories.name(category), 0));
      counts.addRefusals(
          false,
          category.getNumber(),
          sum.getDeferralsOrDefault(ReplyCategories.name(category), 0));
    }
    return Tally.newBuilder()
        .setAccount(sample.getAccount())
        .setDomain(sample.getSenderDomain())
        .addTags(sample.getTag())
        .setZone(sample.getZone())
        .setSource(sample.getSource())
        .setReceiver(sample.getReceiver())
        .setCounts(counts.toByteString())
        .build();
  }
}
