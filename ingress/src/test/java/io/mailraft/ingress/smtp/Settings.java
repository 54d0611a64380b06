package io.mailraft.ingress.smtp;

import io.mailraft.config.node.BareNewline;
import io.mailraft.config.node.ListenerAuth;
import io.mailraft.config.node.MessageLimits;
import io.mailraft.config.node.SmtpConfig;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.HostPort;
import io.mailraft.policy.hook.HookChain;
import io.mailraft.runtime.memory.HeapBudget;
import io.mailraft.runtime.memory.HeapShare;
import io.mailraft.security.auth.ListenerSecurity;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Settings of a listener under test: high limits and a free port. Tests change single settings. */
final class Settings {
  List<Cidr> allow = List.of();
  List<Cidr> proxies = List.of();
  List<Cidr> xclient = List.of();
  boolean trustRouting = true;
  long maxMessageBytes = 1L << 30;
  int maxRecipients = 1000;
  int maxLineBytes = 998;
  int maxHeaderBytes = 64 * 1024;
  int maxReceivedHeaders = 35;
  int maxConnections = 100;
  int maxConnectionsPerAddress = 100;
  Duration commandTimeout = Duration.ofSeconds(30);
  Duration dataTimeout = Duration.ofSeconds(60);
  HostPort listen = new HostPort("127.0.0.1", 0);

  ListenerAuth auth = ListenerAuth.OPTIONAL;
  boolean implicitTls;
  BareNewline bareNewline = BareNewline.REJECT;
  boolean hideClientAddress;
  boolean scheduleByDate;
  ListenerSecurity security = ListenerSecurity.NONE;
  Supplier<HookChain> hooks = () -> HookChain.NONE;
  HeapBudget heap = new HeapBudget(HeapShare.SUBMISSIONS);
  int connectionsThatFitHeap = Integer.MAX_VALUE;

  SmtpConfig config() {
    return new SmtpConfig(
        "feeder",
        listen,
        "mx.example",
        false,
        "postmaster@mx.example",
        allow,
        proxies,
        xclient,
        trustRouting,
        new MessageLimits(
            maxMessageBytes,
            maxRecipients,
            maxLineBytes,
            maxHeaderBytes,
            maxReceivedHeaders,
            false),
        maxConnections,
        false,
        maxConnectionsPerAddress,
        commandTimeout,
        dataTimeout,
        auth,
        Optional.empty(),
        implicitTls,
        false,
        bareNewline,
        false,
        hideClientAddress,
        scheduleByDate,
        List.of());
  }
}
