package io.mailraft.policy.hook;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.hook.ContentCheck;
import io.mailraft.policy.hook.BuiltInHook.Phase;
import io.mailraft.policy.scan.ContentChecks;
import io.mailraft.policy.srs.SrsSenders;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Factory of the hooks that the cluster document configures without code. */
final class BuiltInHooks {
  private BuiltInHooks() {}

  /**
   * Returns the hooks for a cluster document. Hooks of the same phase are called in this order.
   *
   * @param checks factory for content checks
   * @param forwarded senders of forwarded mail
   */
  static List<BuiltInHook> create(
      ClusterDocumentSettings document, ContentChecks checks, SrsSenders forwarded) {
    List<BuiltInHook> hooks =
        new ArrayList<>(RewritingHooks.create(document.rewriting(), forwarded));
    for (ContentCheck check : document.hooks().checks()) {
      hooks.add(
          new BuiltInHook(
              check.name(),
              Phase.CHECKS,
              checks.hook(check),
              Optional.of(ContentChecks.limits(check))));
    }
    return hooks;
  }
}
