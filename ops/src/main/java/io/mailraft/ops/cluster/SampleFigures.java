package io.mailraft.ops.cluster;

import io.mailraft.api.admin.DeliveryStatistics;
import io.mailraft.api.admin.SampleStatistics;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.LongStream;

/**
 * Invented statistics of a small provider. In the last days, one receiver has begun to refuse the
 * mail of one source as spam, and one account sends to an outdated list.
 */
final class SampleFigures {
  static final int DAYS = 30;

  static final String BLOCKING_DOMAIN = "bigmail.example";

  /** Receiver that refuses {@link #BLOCKED_SOURCE}. */
  static final String BLOCKING_RECEIVER = "mx." + BLOCKING_DOMAIN;

  static final String BLOCKED_SOURCE = "192.0.2.21";

  /** Account with the outdated list. */
  static final Customer CARELESS =
      new Customer("newsletter", "news.example.org", "weekly", "bulk", 2_600);

  static final List<Customer> CUSTOMERS =
      List.of(
          new Customer("shop", "shop.example.com", "orders", "transactional", 1_900),
          CARELESS,
          new Customer("offers", "offers.example.com", "winter-sale", "bulk", 1_400),
          new Customer("login", "id.example.com", "login-code", "transactional", 800),
          new Customer("billing", "billing.example.com", "invoice", "transactional", 250));

  static final Map<String, List<String>> POOLS =
      Map.of(
          "transactional",
          List.of("192.0.2.10", "192.0.2.11"),
          "bulk",
          List.of("192.0.2.20", BLOCKED_SOURCE));

  /**
   * Recipient domains, each with its share of the mail. The MX host of each is {@code mx} in it.
   */
  static final List<Map.Entry<String, Double>> DOMAINS =
      List.of(
          Map.entry(BLOCKING_DOMAIN, 0.38),
          Map.entry("webmail.example", 0.27),
          Map.entry("office.example", 0.19),
          Map.entry("telecom.example", 0.11),
          Map.entry("university.example", 0.05));

  private static final int BLOCK_DAYS = 4;
  private static final int OUTDATED_LIST_DAYS = 3;
  private static final long MESSAGE_BYTES = 42_000;

  /** Shares of the times to delivery after the first range, which has the rest. */
  private static final double[] TIME_SHARES = {0.31, 0.06, 0.02, 0.004};

  /** Range of the times to delivery of mail that was deferred. */
  private static final int RETRIED_RANGE = 6;

  private static final int TIME_RANGES = 10;

  private final Random random = new Random(1);
  private final Instant now;

  /**
   * Account of the demo.
   *
   * @param hourly deliveries in an average hour
   */
  record Customer(String account, String domain, String tag, String zone, int hourly) {}

  SampleFigures(Instant now) {
    this.now = now;
  }

  /**
   * Returns the figures of the 24 hours that begin some days ago.
   *
   * @param ids ids of the accounts by their names
   */
  List<SampleStatistics> day(int daysAgo, Map<String, String> ids) {
    List<SampleStatistics> samples = new ArrayList<>();
    for (int hour = 0; hour < 24; hour++) {
      Instant time = now.minus(Duration.ofDays(daysAgo)).plus(Duration.ofHours(hour));
      for (Customer customer : CUSTOMERS) {
        List<String> pool = Objects.requireNonNull(POOLS.get(customer.zone()));
        for (Map.Entry<String, Double> domain : DOMAINS) {
          for (String source : pool) {
            String receiver = "mx." + domain.getKey();
            long mail = about(customer.hourly() * activity(time) * domain.getValue() / pool.size());
            boolean isBlocked =
                receiver.equals(BLOCKING_RECEIVER)
                    && source.equals(BLOCKED_SOURCE)
                    && daysAgo <= BLOCK_DAYS;
            samples.add(
                SampleStatistics.newBuilder()
                    .setTimeMillis(time.toEpochMilli())
                    .setAccount(ids.getOrDefault(customer.account(), ""))
                    .setSenderDomain(customer.domain())
                    .setTag(customer.tag())
                    .setZone(customer.zone())
                    .setSource(source)
                    .setReceiver(receiver)
                    .setSum(
                        sum(
                            customer,
                            mail,
                            isBlocked ? 0.15 * (BLOCK_DAYS + 1 - daysAgo) : 0,
                            0.4 + 2 * domain.getValue(),
                            daysAgo <= OUTDATED_LIST_DAYS))
                    .build());
          }
        }
      }
    }
    return samples;
  }

  /** Returns the volume of an hour relative to the average: less at night and at weekends. */
  private static double activity(Instant time) {
    OffsetDateTime utc = time.atOffset(ZoneOffset.UTC);
    return (1 - 0.7 * Math.cos((utc.getHour() - 2) * Math.PI / 12))
        * (utc.getDayOfWeek().getValue() > 5 ? 0.6 : 1.1);
  }

  /**
   * @param spamShare share of the mail that the receiver refuses as spam
   * @param churn how often the addresses of the receiver cease to exist, relative to the average
   */
  private DeliveryStatistics sum(
      Customer customer, long mail, double spamShare, double churn, boolean isRecent) {
    boolean isOutdated = customer.equals(CARELESS) && isRecent;
    boolean isBulk = customer.zone().equals("bulk");
    long unknown = about(mail * churn * (isOutdated ? 0.16 : isBulk ? 0.006 : 0.002));
    long full = about(mail * 0.001);
    long spam = about((mail - unknown - full) * spamShare);
    long delivered = Math.max(0, mail - unknown - full - spam);
    long greylisted = about(mail * 0.008 / churn);
    long[] times = new long[TIME_RANGES];
    times[RETRIED_RANGE] = Math.min(delivered, greylisted);
    long prompt = delivered - times[RETRIED_RANGE];
    for (int range = 0; range < TIME_SHARES.length; range++) {
      times[range + 1] = about(prompt * TIME_SHARES[range]);
    }
    times[0] = Math.max(0, delivered - LongStream.of(times).sum());
    return DeliveryStatistics.newBuilder()
        .setAccepted(mail)
        .setDelivered(delivered)
        .setDeferred(greylisted)
        .setBounced(unknown + full + spam)
        .setComplained(about(delivered * (isOutdated ? 0.002 : isBulk ? 0.0004 : 0.00005)))
        .setUnsubscribed(about(delivered * (isBulk ? 0.003 : 0)))
        .setBytes(delivered * MESSAGE_BYTES)
        .setWithTls(delivered - about(delivered * 0.004))
        .setWithSignature(delivered)
        .addAllTimes(LongStream.of(times).boxed().toList())
        .putBounces("recipient_unknown", unknown)
        .putBounces("mailbox_full", full)
        .putBounces("spam_content", spam)
        .putDeferrals("greylisted", greylisted)
        .build();
  }

  /** Returns a whole number that is near a value on average. */
  private long about(double value) {
    return (long) (value * (0.85 + 0.3 * random.nextDouble()) + random.nextDouble());
  }
}
