package io.mailraft.policy.scan;

import io.mailraft.config.hook.ContentCheck;
import io.mailraft.config.hook.HookLimits;
import io.mailraft.config.hook.HookLimits.OnError;
import io.mailraft.plugin.ContentHook;
import io.mailraft.runtime.tls.HttpClients;
import io.mailraft.security.secrets.StoredSecrets;
import io.micrometer.core.instrument.MeterRegistry;

/** Factory of the hooks for content checks. */
public final class ContentChecks {
  private final HttpClients clients;
  private final StoredSecrets secrets;
  private final String hostname;
  private final MeterRegistry metrics;

  /**
   * @param hostname name of this host for milters
   */
  public ContentChecks(
      HttpClients clients, StoredSecrets secrets, String hostname, MeterRegistry metrics) {
    this.clients = clients;
    this.secrets = secrets;
    this.hostname = hostname;
    this.metrics = metrics;
  }

  /** Returns the hook for a check. The caller closes it if it is {@link AutoCloseable}. */
  public ContentHook hook(ContentCheck check) {
    return switch (check.scanner()) {
      case ContentCheck.Milter milter -> {
        MilterScanner scanner = new MilterScanner(milter.address(), hostname);
        ContentCheckHook hook = new ContentCheckHook(check, scanner, metrics);
        // The zones of recipients are not known before the message.
        yield check.dryRun() || !check.zones().isEmpty()
            ? hook
            : new RecipientCheckHook(check, scanner, hook, metrics);
      }
      case ContentCheck.Rspamd rspamd ->
          new ContentCheckHook(check, new RspamdScanner(clients, rspamd, secrets), metrics);
    };
  }

  /** Returns the limits for the calls of a check. A check that is tried out never stops mail. */
  public static HookLimits limits(ContentCheck check) {
    HookLimits limits = check.limits();
    return check.dryRun()
        ? new HookLimits(limits.timeout(), limits.maxCalls(), OnError.CONTINUE)
        : limits;
  }
}
