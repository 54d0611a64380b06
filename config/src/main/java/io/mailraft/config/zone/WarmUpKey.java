package io.mailraft.config.zone;

import io.mailraft.config.receiver.Throttle;
import java.util.Optional;

/**
 * Source and receiver that have a step, a limit and a counter of a warm-up.
 *
 * @param source id of the source
 * @param receiver result of {@link ReceiverResolver#warmUpReceiver}
 */
public record WarmUpKey(String source, String receiver) {
  private static final String SEPARATOR = " receiver=";

  /** Returns the key of a {@link #counter}; empty for any other text. */
  public static Optional<WarmUpKey> ofCounter(String counter) {
    int separator = counter.indexOf(SEPARATOR);
    return separator < 0 || !counter.startsWith(Throttle.WARM_UP)
        ? Optional.empty()
        : Optional.of(
            new WarmUpKey(
                counter.substring(Throttle.WARM_UP.length(), separator),
                counter.substring(separator + SEPARATOR.length())));
  }

  /** Returns the name of the counter, without the day that is appended: {@code day=20454}. */
  public String counter() {
    return Throttle.WARM_UP + source + SEPARATOR + receiver;
  }
}
