package io.mailraft.ingress.smtp;

import io.mailraft.config.value.HostPort;
import io.mailraft.ingress.submission.SubmissionPath;
import io.mailraft.policy.hook.HookChain;
import io.mailraft.runtime.memory.HeapBudget;
import io.mailraft.runtime.memory.HeapShare;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.security.auth.ListenerSecurity;
import java.io.IOException;
import java.time.InstantSource;

/**
 * Listener with a queue that discards all messages, for load from another process: {@code
 * smtp-source -s 20 -l 2048 host:port}.
 */
final class LoadTarget {
  private LoadTarget() {}

  public static void main(String[] arguments) throws IOException, InterruptedException {
    Settings settings = new Settings();
    settings.maxMessageBytes = 1L << 33;
    settings.listen = HostPort.parse(arguments.length > 0 ? arguments[0] : "127.0.0.1:2525");
    try (SmtpListener door =
        new SmtpListener(
            settings.config(),
            new SubmissionPath(
                "n1",
                new MemoryUploads(false),
                submission -> (address, domain) -> Listener.zone("default"),
                InstantSource.system(),
                new HeapBudget(HeapShare.SUBMISSIONS),
                () -> HookChain.NONE),
            RecipientDomains.ALL,
            new RecordedEvents(false),
            ListenerSecurity.NONE,
            Integer.MAX_VALUE)) {
      door.start(new PeriodicTasks());
      Thread.currentThread().join();
    }
  }
}
