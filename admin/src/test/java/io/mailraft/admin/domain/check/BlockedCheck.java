package io.mailraft.admin.domain.check;

import io.mailraft.admin.domain.dns.ZoneData;
import java.util.List;
import java.util.Map;
import java.util.Optional;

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
        domain -> direct(domain, List.of(), List.of()));
  }

  /** Returns the plan for mail whose envelope senders have its own domain. */
  static SendingPlan direct(
      String domain, List<SenderSource> sources, List<ExpectedDkimRecord> keys) {
    return new SendingPlan(Map.of(domain, sources), keys, Optional.empty(), Optional.empty());
  }
}
