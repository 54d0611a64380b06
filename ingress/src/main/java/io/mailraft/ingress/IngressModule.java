package io.mailraft.ingress;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.node.SmtpConfig;
import io.mailraft.ingress.http.submission.Audit;
import io.mailraft.ingress.smtp.RecipientDomains;
import io.mailraft.ingress.smtp.SessionLimit;
import io.mailraft.ingress.smtp.SmtpEvents;
import io.mailraft.ingress.smtp.SmtpListener;
import io.mailraft.ingress.submission.RefusedSubmissions;
import io.mailraft.ingress.submission.SubmissionPath;
import io.mailraft.ingress.submission.SubmissionRules;
import io.mailraft.ingress.submission.ZoneChooser;
import io.mailraft.policy.NodeContext;
import io.mailraft.policy.PolicyModule;
import io.mailraft.policy.hook.HookChain;
import io.mailraft.queue.ClusterControl;
import io.mailraft.queue.submit.MessageSubmission;
import io.mailraft.runtime.memory.HeapBudget;
import io.mailraft.runtime.memory.HeapShare;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.security.auth.AccessControl;
import io.mailraft.security.auth.ClientConnection;
import io.mailraft.security.auth.ListenerSecurity;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates, starts and stops the SMTP listeners and the HTTP calls that accept mail. */
public final class IngressModule {
  private static final Logger LOG = LoggerFactory.getLogger(IngressModule.class);

  /** Setting of an SMTP listener: its index, if {@code smtp} is a list, and the key. */
  private static final Pattern SMTP_KEY = Pattern.compile("smtp(?:\\[([0-9]{1,4})])?\\.([^.]+)");

  private final NodeContext context;
  private final AccessControl access;
  private final Function<String, SmtpEvents> events;
  private final SessionLimit sessions;
  private final List<SmtpListener> smtp = new CopyOnWriteArrayList<>();
  private final HttpApi api;
  private final RefusedSubmissions refused;

  /**
   * Creates the listeners. Binds no address.
   *
   * @param uploads uploads of messages to the queue
   * @param events returns the receiver of the events of the SMTP listener with a name
   * @param audit records what clients change
   * @throws IOException if the certificate of a listener cannot be used
   */
  public IngressModule(
      NodeContext context,
      PolicyModule policy,
      MessageSubmission uploads,
      Function<String, SmtpEvents> events,
      Audit audit,
      SubmissionRules rules)
      throws IOException {
    this.context = context;
    this.access = policy.access();
    this.events = events;
    MailraftConfig config = context.config();
    this.sessions = SessionLimit.ofHeap(config.smtp(), config.reportListener());
    this.refused =
        new RefusedSubmissions(
            context.node(),
            context.clock(),
            config.queue().timeline().keep(),
            HeapShare.REFUSED_SUBMISSIONS.limit());
    SubmissionPath path =
        new SubmissionPath(
            context.node(),
            uploads,
            zones(),
            context.clock(),
            new HeapBudget(HeapShare.SUBMISSIONS),
            policy.hooks()::acquire,
            rules,
            refused::add);
    this.api = new HttpApi(context, policy, path, audit);
    for (SmtpConfig listener : config.smtp()) {
      add(listener, path, RecipientDomains.ALL, access.security(listener.tls()));
    }
  }

  private ZoneChooser zones() {
    return submission -> context.router().get().route(submission);
  }

  /**
   * Adds the listener for bounces and complaints. It has no accounts and no hooks. Call before
   * {@link #start}.
   *
   * @throws IOException if its certificate cannot be used
   */
  public void addReportListener(
      SmtpConfig listener, MessageSubmission reports, RecipientDomains recipients)
      throws IOException {
    ClusterControl control = context.queue();
    SubmissionRules rules =
        new SubmissionRules() {
          @Override
          public boolean isRestoring() {
            return control.cluster().isRestoring();
          }
        };
    add(
        listener,
        new SubmissionPath(
            context.node(),
            reports,
            zones(),
            context.clock(),
            new HeapBudget(HeapShare.REPORTS),
            () -> HookChain.NONE,
            rules),
        recipients,
        new ListenerSecurity(Optional.empty(), access.security(listener.tls()).identity()));
  }

  private void add(
      SmtpConfig listener,
      SubmissionPath path,
      RecipientDomains domains,
      ListenerSecurity security) {
    smtp.add(
        new SmtpListener(
            listener,
            path,
            domains,
            events.apply(listener.name()),
            security,
            sessions.of(listener.maxConnections())));
  }

  /** Returns the submissions that the listeners of this node have refused. */
  public RefusedSubmissions refusedSubmissions() {
    return refused;
  }

  /** Returns the calls of the HTTP listener. */
  public HttpApi api() {
    return api;
  }

  /**
   * Binds the SMTP listeners, and opens the HTTP calls. The node must have joined its cluster.
   *
   * @param tasks runner that must not be stopped before {@link #closeListeners} has returned
   * @throws IOException if an address cannot be bound
   */
  public void start(PeriodicTasks tasks) throws IOException {
    for (SmtpListener listener : smtp) {
      listener.start(tasks);
    }
    refused.start(tasks);
    api.open();
  }

  /** Returns the bound addresses of the SMTP listeners. Call after {@link #start}. */
  public List<InetSocketAddress> addresses() {
    return smtp.stream().map(SmtpListener::address).toList();
  }

  /** Returns the open SMTP connections. */
  public Stream<ClientConnection> connections() {
    return smtp.stream().flatMap(SmtpListener::connections);
  }

  /**
   * Applies a changed setting of an SMTP listener to new connections.
   *
   * @param key key of the setting, like {@code smtp[1].allow}
   * @param next the changed listeners
   * @return false if the setting needs a restart, or belongs to no SMTP listener
   */
  public boolean change(String key, List<SmtpConfig> next) {
    Matcher parts = SMTP_KEY.matcher(key);
    if (!parts.matches()) {
      return false;
    }
    List<SmtpConfig> running = context.config().smtp();
    int index = parts.group(1) == null ? 0 : Integer.parseInt(parts.group(1));
    return index < Math.min(running.size(), next.size())
        && next.get(index).name().equals(running.get(index).name())
        && smtp.get(index).change(Objects.requireNonNull(parts.group(2)), next.get(index));
  }

  /**
   * Refuses new SMTP sessions, waits for the open ones, and closes the listeners.
   *
   * @param grace longest wait, for all listeners together
   */
  public void closeListeners(Duration grace) throws InterruptedException {
    long end = System.nanoTime() + grace.toNanos();
    for (SmtpListener listener : smtp) {
      var _ = listener.stopAccepting(Duration.ZERO);
    }
    for (SmtpListener listener : smtp) {
      if (!listener.stopAccepting(Duration.ofNanos(end - System.nanoTime()))) {
        LOG.warn("SMTP sessions still open after the grace period, closing them");
      }
      listener.close();
    }
  }
}
