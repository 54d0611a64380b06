package io.mailraft.policy.rewriting;

import io.mailraft.config.rewriting.HeaderRule;
import io.mailraft.config.rewriting.HeaderTemplate;
import io.mailraft.config.rewriting.HeaderTemplate.Placeholder;
import io.mailraft.config.value.HostNames;
import io.mailraft.config.value.MimeLimits;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.HeaderHook;
import io.mailraft.plugin.HeaderSection;
import io.mailraft.plugin.Message;
import java.util.List;
import java.util.Locale;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Hook that adds, replaces and removes header fields. Thread-safe. */
public final class HeaderRules implements HeaderHook {
  private static final Logger LOG = LoggerFactory.getLogger(HeaderRules.class);

  private final List<HeaderRule> rules;

  /**
   * @param rules rules of the cluster document, which are applied in their order
   */
  public HeaderRules(List<HeaderRule> rules) {
    this.rules = List.copyOf(rules);
  }

  @Override
  public Decision headers(Message message) {
    ConditionCheck check = new ConditionCheck(message);
    // All conditions concern the message as it was before the first rule.
    List<HeaderRule> matching =
        rules.stream().filter(rule -> check.matches(rule.condition())).toList();
    HeaderSection headers = message.headers();
    for (HeaderRule rule : matching) {
      rule.remove().forEach(name -> remove(headers, name));
      rule.set().forEach((name, template) -> set(message, name, template));
      rule.add()
          .forEach((name, template) -> {
            if (headers.values(name).isEmpty()) {
              set(message, name, template);
            }
          });
    }
    return Decision.CONTINUE;
  }

  private static void remove(HeaderSection headers, String name) {
    if (!name.endsWith("*")) {
      headers.remove(name);
      return;
    }
    String start = name.substring(0, name.length() - 1);
    headers.replace(
        headers.fields().stream()
            .filter(field -> !field.name().toLowerCase(Locale.ROOT).startsWith(start))
            .toList());
  }

  /** Sets a field. Removes it if its new value is empty, so that no value of the client stays. */
  private static void set(Message message, String name, HeaderTemplate template) {
    String before = message.headers().values(name).stream().findFirst().orElse("");
    if (before.length() > MimeLimits.PARSED_FIELD_BYTES_MAX && template.usesValue()) {
      LOG.debug("header field not changed name={} length={}", name, before.length());
      return;
    }
    String value = template.fill(placeholder -> text(message, placeholder, before)).strip();
    if (value.isEmpty()) {
      message.headers().remove(name);
      return;
    }
    try {
      message.headers().set(name, value);
    } catch (IllegalArgumentException e) {
      // With the old value, the new one is too long. The message must not fail for ever.
      LOG.debug("header field not changed name={}: {}", name, e.getMessage());
    }
  }

  private static String text(Message message, Placeholder placeholder, String before) {
    return switch (placeholder) {
      case ACCOUNT -> message.client().account();
      case CLIENT_ADDRESS -> HostNames.addressText(message.client().address());
      case HELO -> message.client().helo();
      case LISTENER -> message.client().listener();
      case SENDER -> message.sender();
      case SENDER_DOMAIN -> ConditionCheck.senderDomain(message).orElse("");
      case VALUE -> before;
    };
  }
}
