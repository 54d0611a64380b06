package io.mailraft.policy.hook;

import io.mailraft.config.rewriting.Rewriting;
import io.mailraft.policy.hook.BuiltInHook.Phase;
import io.mailraft.policy.rewriting.AddressRewriting;
import io.mailraft.policy.rewriting.BlindCopies;
import io.mailraft.policy.rewriting.Footer;
import io.mailraft.policy.rewriting.HeaderRules;
import io.mailraft.policy.rewriting.SrsRecipients;
import io.mailraft.policy.srs.SrsSenders;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Factory of the hooks for the section {@code rewriting} of the cluster document. */
final class RewritingHooks {
  private RewritingHooks() {}

  /** Returns the hooks that have rules, in the order in which they are called. */
  static List<BuiltInHook> create(Rewriting rules, SrsSenders senders) {
    List<BuiltInHook> hooks = new ArrayList<>();
    if (rules.srs().isPresent()) {
      hooks.add(hook("srs", Phase.ADDRESSES, new SrsRecipients(senders)));
    }
    if (!rules.addresses().isEmpty()) {
      hooks.add(hook("addresses", Phase.ADDRESSES, new AddressRewriting(rules.addresses())));
    }
    if (!rules.headers().isEmpty()) {
      hooks.add(hook("headers", Phase.FINAL, new HeaderRules(rules.headers())));
    }
    if (!rules.copies().isEmpty()) {
      hooks.add(hook("copies", Phase.FINAL, new BlindCopies(rules.copies())));
    }
    if (!rules.footers().isEmpty()) {
      hooks.add(hook("footer", Phase.FINAL, new Footer(rules)));
    }
    return hooks;
  }

  private static BuiltInHook hook(String name, Phase phase, Object hook) {
    return new BuiltInHook("rewriting-" + name, phase, hook, Optional.empty());
  }
}
