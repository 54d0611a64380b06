package io.mailraft.admin.check;

import io.mailraft.admin.check.dns.ZoneData;
import java.util.List;

/** Creates checks for the tests of other packages. */
public final class BlockedCheck {
  private BlockedCheck() {}

  /** Returns a check that runs a task before it reads an empty zone. */
  public static DomainCheck by(Runnable task) {
    return new DomainCheck(
        () -> {
          task.run();
          return ZoneData.of("");
        },
        _ -> List.of(),
        _ -> List.of());
  }
}
