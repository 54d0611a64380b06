package io.mailraft.queue.model;

import java.util.List;
import java.util.Optional;

/**
 * One page of a list of deliveries.
 *
 * @param rows deliveries in list order
 * @param next start of the next page; empty on the last page
 */
public record DeliveryPage(List<ListedDelivery> rows, Optional<String> next) {
  public DeliveryPage {
    rows = List.copyOf(rows);
  }
}
