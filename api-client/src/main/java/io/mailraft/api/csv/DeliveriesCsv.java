package io.mailraft.api.csv;

import io.mailraft.api.admin.SelectedDelivery;
import java.util.stream.Stream;

/** Deliveries as records of CSV (RFC 4180), without their line ends. */
public final class DeliveriesCsv {
  /** Names of the columns. The first two identify a delivery. */
  public static final String HEADER =
      "id,seq,accepted,account,sender,recipient,subject,tags,state,late_bounce,complained,"
          + "attempts,last_attempt,zone,source,category,reply";

  private DeliveriesCsv() {}

  /** Returns the record of a delivery. Times are in UTC. */
  public static String line(SelectedDelivery delivery) {
    return CsvLine.of(
        Stream.of(
                delivery.getId(),
                delivery.getSeq(),
                CsvLine.time(delivery.getAcceptedMillis()),
                delivery.getAccount(),
                delivery.getSender(),
                delivery.getRecipient(),
                delivery.getSubject(),
                String.join(" ", delivery.getTagsList()),
                delivery.getState(),
                delivery.getLateBounce(),
                delivery.getComplained(),
                delivery.getAttempts(),
                CsvLine.time(delivery.getLastMillis()),
                delivery.getZone(),
                delivery.getSource(),
                delivery.getCategory(),
                delivery.getReply())
            .map(cell -> oneLine(String.valueOf(cell))));
  }

  /** Terminals would interpret control characters, and a tab or line end can begin a new cell. */
  private static String oneLine(String text) {
    StringBuilder line = new StringBuilder(text.length());
    text.chars().forEach(each -> line.append(Character.isISOControl(each) ? ' ' : (char) each));
    return line.toString();
  }
}
