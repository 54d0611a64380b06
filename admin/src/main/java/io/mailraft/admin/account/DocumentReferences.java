package io.mailraft.admin.account;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.quota.Quota;
import java.util.ArrayList;
import java.util.List;

/**
 * Keys of the cluster document that name an account. A change of an account never edits them,
 * because the operator may keep the document elsewhere, and apply it again.
 */
final class DocumentReferences {
  private DocumentReferences() {}

  /** Returns the paths of the keys. */
  static List<String> to(String name, ClusterDocumentSettings document) {
    List<String> keys = new ArrayList<>();
    document
        .webhooks()
        .endpoints()
        .forEach((endpoint, webhook) -> {
          if (webhook.events().accounts().contains(name)) {
            keys.add("webhooks.endpoints." + endpoint + ".accounts");
          }
        });
    if (!name.equals(Quota.DEFAULT)
        && document.quotas().ofAccount(name).filter(own -> own.entry().equals(name)).isPresent()) {
      keys.add("quotas.accounts." + name);
    }
    document.hooks().checks().stream()
        .filter(check -> check.accounts().contains(name))
        .forEach(check -> keys.add("hooks.checks." + check.name() + ".accounts"));
    if (document.senderRules().stream().anyMatch(rule -> rule.except().contains(name))) {
      keys.add("senders.automation[].except");
    }
    return keys;
  }
}
