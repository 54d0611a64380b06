package io.mailraft.config.document;

import com.google.re2j.Pattern;
import io.mailraft.config.feedback.NotificationSettings;
import io.mailraft.config.feedback.ReportSettings;
import io.mailraft.config.feedback.SuppressionSettings;
import io.mailraft.config.hook.ContentCheck;
import io.mailraft.config.hook.ContentCheckReader;
import io.mailraft.config.hook.EventFilter;
import io.mailraft.config.hook.HookLimits;
import io.mailraft.config.hook.HookSettings;
import io.mailraft.config.hook.HttpHookConfig;
import io.mailraft.config.hook.PluginConfig;
import io.mailraft.config.hook.ScriptConfig;
import io.mailraft.config.hook.SecretHeaders;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.config.hook.WebhookReader;
import io.mailraft.config.hook.Webhooks;
import io.mailraft.config.quota.Quota;
import io.mailraft.config.quota.Quotas;
import io.mailraft.config.receiver.Receiver;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverTable;
import io.mailraft.config.receiver.ReplyRule;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.value.ByteSizes;
import io.mailraft.config.value.Durations;
import io.mailraft.config.value.EnumNames;
import io.mailraft.config.zone.PoolReader;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.config.zone.ZonePool;
import io.mailraft.config.zone.ZoneRouting;
import io.mailraft.config.zone.ZoneSecurity;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Collectors;

/** Writer of the cluster document as YAML. Some keys with default values are left out. */
public final class ClusterDocumentWriter {
  /** Text that YAML reads as a string without quotes: starts with a letter and has a dot. */
  private static final Pattern PLAIN = Pattern.compile("[a-z][a-z0-9_-]*(\\.[a-z0-9_-]+)+");

  private static final int LINE_CHARS_MAX = 100;

  private final StringBuilder yaml = new StringBuilder();

  public String write(ClusterDocumentSettings settings) {
    yaml.append("zones:\n");
    settings.zones().values().forEach(this::zone);
    if (!settings.throttles().entries().isEmpty()) {
      yaml.append("throttles:\n");
      settings.throttles().entries().values().forEach(this::throttle);
    }
    receivers("", settings.receivers());
    quotas(settings.quotas());
    if (!settings.blocklistPause().equals(ClusterDocumentSettings.BLOCKLIST_PAUSE)) {
      line("", "blocklistPause", Durations.format(settings.blocklistPause()));
    }
    settings
        .dkimProvider()
        .ifPresent(domain -> line("", "dkim", "{ provider: " + quoted(domain) + " }"));
    webhooks(settings.webhooks());
    replies(settings.replies());
    notifications(settings.notifications());
    suppression(settings.suppression());
    settings.reports().ifPresent(this::reports);
    hooks(settings.hooks());
    new RewritingWriter(yaml).write(settings.rewriting());
    return yaml.toString();
  }

  private void hooks(HookSettings hooks) {
    if (hooks.equals(HookSettings.NONE)) {
      return;
    }
    yaml.append("hooks:\n");
    String indent = "      ";
    if (!hooks.plugins().isEmpty()) {
      yaml.append("  plugins:\n");
      for (PluginConfig plugin : hooks.plugins()) {
        yaml.append("    ").append(quoted(plugin.name())).append(":\n");
        if (!plugin.settings().isEmpty()) {
          line(indent, "settings", tree(plugin.settings()));
        }
        limits(indent, plugin.limits());
      }
    }
    if (!hooks.scripts().isEmpty()) {
      yaml.append("  scripts:\n");
      for (ScriptConfig script : hooks.scripts()) {
        yaml.append("    ").append(quoted(script.name())).append(":\n");
        line(indent, "code", quoted(script.code()));
        line(indent, "onError", EnumNames.of(script.onError()));
      }
    }
    if (!hooks.http().isEmpty()) {
      yaml.append("  http:\n");
      for (HttpHookConfig http : hooks.http()) {
        yaml.append("    ").append(quoted(http.name())).append(":\n");
        line(indent, "url", quoted(http.url().toString()));
        line(indent, "format", EnumNames.of(http.format()));
        list(indent, "events", http.events().stream().map(EnumNames::of).toList());
        limits(indent, http.limits());
        entries(indent, SecretHeaders.KEY, http.secretHeaders().secrets());
      }
    }
    if (!hooks.checks().isEmpty()) {
      yaml.append("  checks:\n");
      hooks.checks().forEach(this::check);
    }
  }

  private void check(ContentCheck check) {
    yaml.append("    ").append(quoted(check.name())).append(":\n");
    String indent = "      ";
    switch (check.scanner()) {
      case ContentCheck.Milter milter ->
          line(indent, "milter", quoted(milter.address().toString()));
      case ContentCheck.Rspamd rspamd -> {
        line(indent, "rspamd", quoted(rspamd.url().toString()));
        entries(indent, SecretHeaders.KEY, rspamd.secretHeaders().secrets());
        entries(indent, "headers", rspamd.headers());
      }
    }
    entries(indent, "actions", check.actions());
    list(indent, "listeners", check.listeners());
    list(indent, "zones", check.zones());
    list(indent, "accounts", check.accounts());
    if (check.bytesMax() != ContentCheckReader.BYTES_MAX) {
      line(indent, "maxSize", ByteSizes.format(check.bytesMax()));
    }
    if (check.dryRun()) {
      line(indent, "dryRun", true);
    }
    limits(indent, check.limits());
  }

  private void limits(String indent, HookLimits limits) {
    line(indent, "timeout", Durations.format(limits.timeout()));
    line(indent, "maxCalls", limits.maxCalls());
    line(indent, "onError", EnumNames.of(limits.onError()));
  }

  /** Appends a section with names that the operator has chosen. */
  private void entries(String indent, String key, Map<String, ?> entries) {
    if (!entries.isEmpty()) {
      yaml.append(indent).append(key).append(":\n");
      entries.forEach((name, value) -> line(indent + "  ", quoted(name), quoted(value.toString())));
    }
  }

  private static String tree(Object value) {
    return switch (value) {
      case Map<?, ?> map ->
          map.entrySet().stream()
              .map(entry -> quoted(entry.getKey().toString()) + ": " + tree(entry.getValue()))
              .collect(Collectors.joining(", ", "{ ", " }"));
      case List<?> list ->
          list.stream()
              .map(ClusterDocumentWriter::tree)
              .collect(Collectors.joining(", ", "[", "]"));
      case String text -> quoted(text);
      default -> value.toString();
    };
  }

  private void suppression(SuppressionSettings settings) {
    if (!settings.equals(SuppressionSettings.NONE)) {
      yaml.append("suppression:\n");
      settings
          .unknownRecipients()
          .ifPresent(time -> line("  ", "unknownRecipients", Durations.format(time)));
      settings.complaints().ifPresent(time -> line("  ", "complaints", Durations.format(time)));
      if (settings.maxEntriesPerAccount() != SuppressionSettings.NONE.maxEntriesPerAccount()) {
        line("  ", "maxEntriesPerAccount", settings.maxEntriesPerAccount());
      }
      if (settings.maxEntriesForAllMail() != SuppressionSettings.NONE.maxEntriesForAllMail()) {
        line("  ", "maxEntriesForAllMail", settings.maxEntriesForAllMail());
      }
    }
  }

  private void reports(ReportSettings settings) {
    yaml.append("reports:\n");
    line("  ", "domain", quoted(settings.domain()));
    line("  ", "postmaster", quoted(settings.postmaster()));
    list("  ", "zones", settings.zones());
    if (!settings.forwardToSender()) {
      line("  ", "forwardToSender", false);
    }
  }

  private void webhooks(Webhooks webhooks) {
    if (webhooks.equals(Webhooks.NONE)) {
      return;
    }
    yaml.append("webhooks:\n");
    if (webhooks.bytesMax() != Webhooks.BYTES_MAX) {
      line("  ", "maxBytes", ByteSizes.format(webhooks.bytesMax()));
    }
    if (!webhooks.endpoints().isEmpty()) {
      yaml.append("  endpoints:\n");
      webhooks.endpoints().values().forEach(this::webhook);
    }
  }

  private void webhook(WebhookConfig webhook) {
    yaml.append("    ").append(quoted(webhook.name())).append(":\n");
    line("      ", "url", quoted(webhook.url().toString()));
    if (webhook.format() != WebhookConfig.Format.STANDARD) {
      line("      ", "format", EnumNames.of(webhook.format()));
    }
    EventFilter events = webhook.events();
    list("      ", "secret", webhook.secrets());
    list("      ", "events", events.types());
    list("      ", "zones", events.zones());
    list("      ", "accounts", events.accounts());
    list("      ", "tags", events.tags());
    if (webhook.batch() != WebhookReader.BATCH) {
      line("      ", "batch", webhook.batch());
    }
    if (webhook.requestBytesMax() != WebhookReader.REQUEST_BYTES) {
      line("      ", "maxRequestBytes", ByteSizes.format(webhook.requestBytesMax()));
    }
    if (!webhook.timeout().equals(WebhookReader.TIMEOUT)) {
      line("      ", "timeout", Durations.format(webhook.timeout()));
    }
    list("      ", "allowedNetworks", webhook.allowedNetworks());
    entries("      ", SecretHeaders.KEY, webhook.secretHeaders().secrets());
  }

  private void replies(List<ReplyRule> rules) {
    if (!rules.isEmpty()) {
      yaml.append("replies:\n");
      for (ReplyRule rule : rules) {
        StringJoiner flow = new StringJoiner(", ", "{ ", " }");
        flow.add("match: " + quoted(rule.expression()));
        rule.host().ifPresent(host -> flow.add("host: " + quoted(host.toString())));
        rule.category().ifPresent(category -> flow.add("category: " + category.id()));
        rule.action().ifPresent(action -> flow.add("action: " + action.id()));
        yaml.append("  - ").append(flow).append('\n');
      }
    }
  }

  private void notifications(NotificationSettings settings) {
    NotificationSettings defaults = NotificationSettings.DEFAULT;
    if (!settings.byDefault().equals(defaults.byDefault())
        || !settings.delayAfter().equals(defaults.delayAfter())) {
      String reasons =
          settings.byDefault().stream().map(EnumNames::of).collect(Collectors.joining(", "));
      line(
          "",
          "notifications",
          "{ default: [%s], delayAfter: %s }"
              .formatted(reasons, Durations.format(settings.delayAfter())));
    }
    StringJoiner daemon = new StringJoiner(", ", "{ ", " }").setEmptyValue("");
    if (!settings.name().equals(defaults.name())) {
      daemon.add("name: " + quoted(settings.name()));
    }
    settings.address().ifPresent(address -> daemon.add("address: " + quoted(address)));
    settings.postmaster().ifPresent(address -> daemon.add("postmaster: " + quoted(address)));
    if (daemon.length() > 0) {
      line("", "mailerDaemon", daemon);
    }
  }

  private void zone(ZoneConfig zone) {
    yaml.append("  ").append(quoted(zone.name())).append(":\n");
    line("    ", "connections", zone.connections());
    zone.host().ifPresent(host -> line("    ", "host", quoted(host)));
    line("    ", "port", zone.port());
    security(zone.security());
    pool(zone.pool());
    zone.throttle().ifPresent(rate -> line("    ", "throttle", rate));
    routing(zone.routing());
    receivers("    ", zone.receivers());
  }

  private void receivers(String indent, ReceiverTable receivers) {
    if (!receivers.entries().isEmpty()) {
      yaml.append(indent).append("receivers:\n");
      for (Receiver receiver : receivers.entries().values()) {
        StringJoiner flow = new StringJoiner(", ", "{ ", " }");
        receiver.limits().ifPresent(limits -> limits(limits, flow));
        for (ReceiverKey<?> key : ReceiverKey.ALL) {
          receiver
              .settings()
              .given(key)
              .ifPresent(value -> flow.add(key.name() + ": " + key.format(value)));
        }
        line(indent + "  ", word(receiver.pattern()), flow);
      }
    }
  }

  private void security(ZoneSecurity security) {
    security.tls().ifPresent(level -> line("    ", "tls", EnumNames.of(level)));
    if (security.implicitTls()) {
      line("    ", "implicitTls", true);
    }
    security.certificateName().ifPresent(name -> line("    ", "certificateName", quoted(name)));
    security
        .certificateSha256()
        .ifPresent(digest -> line("    ", "certificateSha256", quoted(digest)));
    security
        .login()
        .ifPresent(
            login ->
                line(
                    "    ",
                    "auth",
                    "{ user: %s, secret: %s }"
                        .formatted(quoted(login.user()), quoted(login.secret()))));
  }

  private void pool(ZonePool pool) {
    if (!pool.sources().isEmpty()) {
      yaml.append("    pool:\n");
      pool.sources().forEach(source -> yaml.append("      - ").append(flow(source)).append('\n'));
    }
    if (pool.ipv6() != ZonePool.NONE.ipv6()) {
      line("    ", "ipv6", EnumNames.of(pool.ipv6()));
    }
    if (pool.hash() != ZonePool.NONE.hash()) {
      line("    ", "poolHash", EnumNames.of(pool.hash()));
    }
  }

  private static String flow(PoolSource source) {
    StringJoiner flow = new StringJoiner(", ", "{ ", " }");
    flow.add((source.isNode() ? "node: " : "address: ") + quoted(source.id()));
    source.name().ifPresent(name -> flow.add("name: " + word(name)));
    if (source.weight() != PoolReader.WEIGHT) {
      flow.add("weight: " + source.weight());
    }
    source
        .warmUp()
        .ifPresent(
            warmUp ->
                flow.add(
                    "warmup: { start: "
                        + warmUp.start()
                        + ", perDay: "
                        + warmUp.perDay()
                        + warmUp.overflow().map(next -> ", overflow: " + quoted(next)).orElse("")
                        + " }"));
    source
        .publicAddress()
        .ifPresent(address -> flow.add("publicAddress: " + quoted(address.getHostAddress())));
    return flow.toString();
  }

  private void throttle(Throttle throttle) {
    StringJoiner flow = new StringJoiner(", ", "{ ", " }");
    limits(throttle, flow);
    line("  ", word(throttle.entry()), flow);
  }

  private static void limits(Throttle throttle, StringJoiner flow) {
    throttle
        .rate()
        .ifPresent(
            rate -> {
              flow.add("rate: " + rate);
              if (throttle.burst() != Throttle.defaultBurst(rate)) {
                flow.add("burst: " + throttle.burst());
              }
            });
    throttle.connections().ifPresent(most -> flow.add("connections: " + most));
    if (throttle.per() != Throttle.Scope.CLUSTER) {
      flow.add("per: " + EnumNames.of(throttle.per()));
    }
  }

  private void quotas(Quotas quotas) {
    if (!quotas.isEmpty()) {
      yaml.append("quotas:\n");
      quotas("accounts", quotas.accounts().values());
      quotas("senderDomains", quotas.senderDomains().values());
    }
  }

  private void quotas(String scope, Collection<Quota> quotas) {
    if (!quotas.isEmpty()) {
      yaml.append("  ").append(scope).append(":\n");
      quotas.forEach(quota -> line("    ", word(quota.entry()), flow(quota)));
    }
  }

  private static String flow(Quota quota) {
    if (quota.unlimited()) {
      return "{ unlimited: true }";
    }
    StringJoiner flow = new StringJoiner(", ", "{ ", " }");
    for (Quota.Unit unit : Quota.Unit.values()) {
      if (!quota.limits(unit).isEmpty()) {
        flow.add(EnumNames.of(unit) + ": " + quota.limits(unit));
      }
    }
    return flow.toString();
  }

  private void routing(ZoneRouting routing) {
    if (!routing.headers().isEmpty()) {
      yaml.append("    routingHeaders:\n");
      routing
          .headers()
          .forEach(
              (name, values) -> {
                yaml.append("      ").append(quoted(name)).append(": ");
                list(values);
              });
    }
    list("    ", "senderDomains", routing.senderDomains());
    list("    ", "recipientDomains", routing.recipientDomains());
    list("    ", "originAddresses", routing.originAddresses());
  }

  private void line(String indent, String key, Object value) {
    yaml.append(indent).append(key).append(": ").append(value).append('\n');
  }

  private void list(String indent, String key, List<?> values) {
    if (!values.isEmpty()) {
      yaml.append(indent).append(key).append(": ");
      list(values.stream().map(Object::toString).toList());
    }
  }

  /**
   * Appends a list in brackets, with line breaks after about {@link #LINE_CHARS_MAX} characters.
   */
  private void list(List<String> values) {
    int lineStart = yaml.length();
    yaml.append('[');
    String separator = "";
    for (String value : values) {
      yaml.append(separator);
      if (yaml.length() - lineStart > LINE_CHARS_MAX) {
        yaml.append("\n       ");
        lineStart = yaml.length();
      }
      yaml.append(separator.isEmpty() ? "" : " ").append(word(value));
      separator = ",";
    }
    yaml.append("]\n");
  }

  private static String word(String text) {
    return PLAIN.matcher(text).matches() ? text : quoted(text);
  }

  /**
   * Returns a quoted string. YAML would read a bare {@code null} or {@code ::1} as another type.
   */
  static String quoted(String text) {
    StringBuilder quoted = new StringBuilder("\"");
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '"' || c == '\\') {
        quoted.append('\\').append(c);
      } else if (c < ' ' || c > '~') {
        quoted.append("\\u%04x".formatted((int) c));
      } else {
        quoted.append(c);
      }
    }
    return quoted.append('"').toString();
  }
}
