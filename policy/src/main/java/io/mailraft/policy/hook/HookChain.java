package io.mailraft.policy.hook;

import io.mailraft.mail.spool.Spool;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.plugin.AttemptHook;
import io.mailraft.plugin.AuthenticationHook;
import io.mailraft.plugin.Client;
import io.mailraft.plugin.ConnectHook;
import io.mailraft.plugin.ContentHook;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.DeliveryOutcome;
import io.mailraft.plugin.HeaderHook;
import io.mailraft.plugin.LoginResult;
import io.mailraft.plugin.OutcomeHook;
import io.mailraft.plugin.RecipientHook;
import io.mailraft.plugin.RoutingHook;
import io.mailraft.plugin.SenderHook;
import io.mailraft.policy.hook.plugin.UnavailablePlugin;
import io.mailraft.security.account.Credentials;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All hooks of a version of the cluster document, in the order in which they are called. Calls wait
 * for the hooks, so they must not run on event loops.
 *
 * <p>Users of a chain close it after their last call. The hooks stop after a newer chain has
 * replaced this one and the last user has closed it.
 */
public final class HookChain implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(HookChain.class);

  /** Longest time for which the stop of a node waits for its hooks. */
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(1);

  private final List<BoundHook> hooks;
  private final Optional<Spool> spool;

  /** Number of users, including the node for which the chain is current. */
  private final AtomicInteger users = new AtomicInteger(1);

  private final List<Entry<ConnectHook>> connect;
  private final List<BoundHook> authentication;
  private final List<BoundHook> sender;
  private final List<Entry<RecipientHook>> recipient;
  private final List<Entry<HeaderHook>> headers;
  private final List<Entry<ContentHook>> content;
  private final List<Entry<RoutingHook>> routing;
  private final List<Entry<AttemptHook>> attempt;
  private final List<Entry<OutcomeHook>> outcome;

  /** A chain without hooks. */
  public static final HookChain NONE = new HookChain(List.of(), Optional.empty());

  /** Hook of one type. */
  private record Entry<H>(BoundHook bound, H hook) {}

  /** Call of a hook with one answer. */
  private interface Question<H> {
    Decision ask(H hook) throws Exception;
  }

  /**
   * @param spool storage for the content of messages that hooks read
   */
  HookChain(List<BoundHook> hooks, Optional<Spool> spool) {
    this.hooks = List.copyOf(hooks);
    hooks.forEach(BoundHook::retain);
    this.spool = spool;
    this.connect = select(hooks, ConnectHook.class);
    this.authentication = either(hooks, AuthenticationHook.class, ZoneMtaLogin.class);
    this.sender = either(hooks, SenderHook.class, ZoneMtaSender.class);
    this.recipient = select(hooks, RecipientHook.class);
    this.headers = select(hooks, HeaderHook.class);
    this.content = select(hooks, ContentHook.class);
    this.routing = select(hooks, RoutingHook.class);
    this.attempt = select(hooks, AttemptHook.class);
    this.outcome = select(hooks, OutcomeHook.class);
  }

  private static <H> List<Entry<H>> select(List<BoundHook> hooks, Class<H> type) {
    return hooks.stream()
        .filter(bound -> type.isInstance(bound.hook()))
        .map(bound -> new Entry<>(bound, type.cast(bound.hook())))
        .toList();
  }

  /** Returns the hooks of an event for which ZoneMTA's interface has more than that of plugins. */
  private static List<BoundHook> either(List<BoundHook> hooks, Class<?> plugin, Class<?> zoneMta) {
    return hooks.stream()
        .filter(bound -> plugin.isInstance(bound.hook()) || zoneMta.isInstance(bound.hook()))
        .toList();
  }

  /** Adds a user. Returns false if the chain has ended. */
  boolean retain() {
    return hooks.isEmpty() || users.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
  }

  /** Removes a user. */
  @Override
  public void close() {
    if (!hooks.isEmpty() && users.decrementAndGet() == 0) {
      hooks.forEach(BoundHook::release);
    }
  }

  /** Stops all hooks although the chain may have users, because the node stops. */
  void end() {
    List<Thread> stopping = hooks.stream().map(BoundHook::stop).toList();
    long deadline = System.nanoTime() + STOP_TIMEOUT.toNanos();
    for (Thread thread : stopping) {
      try {
        thread.join(Duration.ofNanos(Math.max(1, deadline - System.nanoTime())));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }

  /** Returns whether hooks decide about connections. */
  public boolean hasConnectHooks() {
    return !connect.isEmpty();
  }

  /** Returns whether hooks check logins, or a plugin that has not started may do so. */
  public boolean hasAuthenticationHooks() {
    return !authentication.isEmpty();
  }

  /** Returns whether a hook that has started checks logins. */
  boolean hasRunningAuthenticationHook() {
    return runningAuthenticationHooks().findAny().isPresent();
  }

  private Stream<Object> runningAuthenticationHooks() {
    return authentication.stream()
        .map(BoundHook::hook)
        .filter(hook -> !(hook instanceof UnavailablePlugin.Logins));
  }

  /** Returns whether a hook gets a token {@code NAME.PASSWORD} as a name and its password. */
  boolean splitsTokens() {
    return runningAuthenticationHooks().anyMatch(AuthenticationHook.class::isInstance);
  }

  /** Returns whether hooks decide about senders. */
  public boolean hasSenderHooks() {
    return !sender.isEmpty();
  }

  /** Returns whether hooks decide about recipients. */
  public boolean hasRecipientHooks() {
    return !recipient.isEmpty();
  }

  /** Returns whether hooks decide about the zone of each recipient. */
  public boolean hasRoutingHooks() {
    return !routing.isEmpty();
  }

  /** Returns whether hooks decide about attempts. */
  public boolean hasAttemptHooks() {
    return !attempt.isEmpty();
  }

  /** Returns whether hooks receive outcomes. */
  public boolean hasOutcomeHooks() {
    return !outcome.isEmpty();
  }

  /** Returns whether hooks read messages. */
  public boolean hasMessageHooks() {
    return !headers.isEmpty() || !content.isEmpty() || !routing.isEmpty();
  }

  /**
   * Calls the hooks for a new connection.
   *
   * @throws HookException if the connection is refused
   */
  public HookDecision connect(Client client) throws HookException {
    return decide(connect, client, HookDecision.NONE, hook -> hook.connect(client));
  }

  /**
   * Calls the hooks for a sender.
   *
   * @param clientHost DNS name of the client, or its address in brackets
   * @param smtpUtf8 whether the message may have non-ASCII addresses
   * @param before decision so far
   * @throws HookException if the sender is refused
   */
  public HookDecision sender(
      Client client, String clientHost, String address, boolean smtpUtf8, HookDecision before)
      throws HookException {
    HookDecision decision = before;
    for (BoundHook bound : sender) {
      String current = decision.sender().orElse(address);
      if (bound.hook() instanceof ZoneMtaSender application) {
        decision =
            merge(
                decision,
                bound.call(client.listener(), () -> application.ask(client, clientHost, current)));
      } else {
        decision =
            decide(
                select(List.of(bound), SenderHook.class),
                client,
                decision,
                hook -> hook.sender(client, current));
      }
    }
    return decision.checked(smtpUtf8);
  }

  private static HookDecision merge(HookDecision before, Optional<ZoneMtaSender.Answer> answer)
      throws HookException {
    if (answer.isEmpty()) {
      return before;
    }
    return switch (answer.get()) {
      case ZoneMtaSender.Answer.Accepted(HookDecision later) -> before.with(later);
      case ZoneMtaSender.Answer.Refused(HookException refusal) -> throw refusal;
    };
  }

  /**
   * Calls the hooks for a login, until one of them knows the user.
   *
   * @throws HookException if a hook with {@code onError: defer} has failed, or all hooks have
   */
  LoginResult authenticate(Client client, Credentials credentials) throws HookException {
    int failures = 0;
    for (BoundHook bound : authentication) {
      Optional<LoginResult> result =
          bound.call(client.listener(), () -> login(bound.hook(), client, credentials));
      if (result.isEmpty()) {
        failures++;
      } else if (!(result.get() instanceof LoginResult.Unknown)) {
        return result.get();
      }
    }
    // If one hook has checked the password, the login must count as failed, to limit guessing.
    if (failures > 0 && failures == authentication.size()) {
      throw HookException.unavailable();
    }
    return LoginResult.UNKNOWN;
  }

  private static LoginResult login(Object hook, Client client, Credentials credentials)
      throws Exception {
    if (hook instanceof ZoneMtaLogin application) {
      return application.authenticate(credentials, client.protocol());
    }
    Optional<Credentials.Password> login = credentials.asPassword();
    if (login.isEmpty()) {
      return LoginResult.UNKNOWN;
    }
    return Objects.requireNonNull(
        ((AuthenticationHook) hook)
            .authenticate(client, login.get().name(), login.get().password()),
        "the hook returned null");
  }

  /**
   * Calls the hooks for a recipient. The decision concerns this recipient only.
   *
   * @throws HookException if the recipient is refused
   */
  public HookDecision recipient(Client client, String from, String address) throws HookException {
    return decide(
        recipient, client, HookDecision.NONE, hook -> hook.recipient(client, from, address));
  }

  /**
   * Calls the hooks for the zone of a recipient.
   *
   * @param before decision about the recipient so far
   * @throws HookException if the message is refused
   */
  public HookDecision route(HookMessage message, String address, String zone, HookDecision before)
      throws HookException {
    return decide(
        routing,
        message.client(),
        before,
        hook -> hook.route(new MessageView(message), address, zone));
  }

  /**
   * Calls the hooks for an attempt. The last decision counts.
   *
   * @throws HookException if a hook is unavailable
   */
  public AttemptView.State attempt(AttemptView.State before) throws HookException {
    AttemptView.State state = before;
    for (Entry<AttemptHook> entry : attempt) {
      AttemptView view = new AttemptView(state);
      state =
          entry
              .bound()
              .call(
                  HookRunner.DELIVERY,
                  () -> view.state(notNull(entry.hook().attempt(view)), entry.bound().name()))
              .orElse(state);
      if (state.decision() instanceof Decision.Refuse) {
        return state;
      }
    }
    return state;
  }

  /** Passes an outcome to the hooks. */
  public void outcome(DeliveryOutcome result) {
    for (Entry<OutcomeHook> entry : outcome) {
      try {
        var _ =
            entry
                .bound()
                .call(
                    HookRunner.DELIVERY,
                    () -> {
                      entry.hook().outcome(result);
                      return true;
                    });
      } catch (HookException e) {
        // The failure is logged and counted. Outcomes are not repeated.
      }
    }
  }

  private static <H> HookDecision decide(
      List<Entry<H>> hooks, Client client, HookDecision before, Question<H> question)
      throws HookException {
    HookDecision decision = before;
    for (Entry<H> entry : hooks) {
      Optional<Decision> answer =
          entry.bound().call(client.listener(), () -> notNull(question.ask(entry.hook())));
      if (answer.isPresent()) {
        decision = decision.with(answer.get(), entry.bound().name());
      }
    }
    return decision;
  }

  /** Plugins can return null, although their interfaces forbid it. */
  private static Decision notNull(Decision decision) {
    return Objects.requireNonNull(decision, "the hook returned null");
  }

  /**
   * Calls the hooks for the header section.
   *
   * @throws HookException if the message is refused
   */
  public HookMessage headers(HookMessage before) throws HookException {
    HookMessage message = before;
    for (Entry<HeaderHook> entry : headers) {
      HookMessage current = message;
      Optional<Answer> answer =
          entry
              .bound()
              .call(
                  before.client().listener(),
                  () -> {
                    MessageView view = new MessageView(current);
                    Decision decision = notNull(entry.hook().headers(view));
                    return new Answer(decision, view.state(), Optional.empty());
                  });
      if (answer.isPresent()) {
        message = answer.get().message(entry.bound());
      }
    }
    return message;
  }

  /**
   * Result of a hook that can change the message.
   *
   * @param body new body; empty if unchanged
   */
  private record Answer(Decision decision, HookMessage changed, Optional<SpoolFile> body) {
    /** Returns the changed message with the decision, which also overrides those of recipients. */
    HookMessage message(BoundHook hook) throws HookException {
      if (decision instanceof Decision.Continue) {
        return changed;
      }
      List<RecipientAddress> recipients = new ArrayList<>(changed.recipients().size());
      for (RecipientAddress recipient : changed.recipients()) {
        recipients.add(
            recipient.decision().equals(HookDecision.NONE)
                ? recipient
                : recipient.with(recipient.decision().with(decision, hook.name())));
      }
      return new HookMessage(
          changed.id(),
          changed.client(),
          changed.sender(),
          recipients,
          changed.recipientsMax(),
          changed.headers(),
          changed.routes(),
          changed.decision().with(decision, hook.name()),
          changed.copies());
    }
  }

  /**
   * Returns the positions of the hooks that need the content of a message.
   *
   * @throws HookException if a hook fails, and mail must not pass without it
   */
  public List<Integer> contentReaders(HookMessage message) throws HookException {
    List<Integer> readers = new ArrayList<>();
    for (int i = 0; i < content.size(); i++) {
      Entry<ContentHook> entry = content.get(i);
      if (entry
          .bound()
          .call(
              message.client().listener(),
              () -> entry.hook().needsContent(new MessageView(message)))
          .orElse(false)) {
        readers.add(i);
      }
    }
    return readers;
  }

  /** Returns an empty file for the content of a message. */
  public SpoolFile spool() {
    return spool.orElseThrow(() -> new IllegalStateException("no spool directory")).begin();
  }

  /**
   * Message after the call of hooks for its content.
   *
   * @param body body, which is the original one or belongs to the caller
   */
  public record Inspected(HookMessage message, SpoolFile body) {}

  /**
   * Calls hooks for the content.
   *
   * @param readers as {@link #contentReaders} returns them
   * @param original body of the message, which stays open
   * @throws HookException if the message is refused
   */
  public Inspected content(HookMessage before, List<Integer> readers, SpoolFile original)
      throws HookException {
    HookMessage message = before;
    SpoolFile body = original;
    boolean complete = false;
    try {
      for (int reader : readers) {
        Entry<ContentHook> entry = content.get(reader);
        Optional<Answer> answer = inspect(entry, message, body);
        if (answer.isPresent()) {
          if (answer.get().body().isPresent()) {
            if (body != original) {
              body.close();
            }
            body = answer.get().body().get();
          }
          message = answer.get().message(entry.bound());
        }
      }
      complete = true;
      return new Inspected(message, body);
    } finally {
      if (!complete && body != original) {
        body.close();
      }
    }
  }

  private Optional<Answer> inspect(Entry<ContentHook> entry, HookMessage message, SpoolFile body)
      throws HookException {
    MessageView view = new MessageView(message);
    SpooledContent spooled;
    try {
      spooled = new SpooledContent(spool.orElseThrow(), body, view);
    } catch (IOException e) {
      LOG.error("message refused, its stored content cannot be read", e);
      throw HookException.unavailable();
    }
    Optional<Answer> answer = Optional.empty();
    try {
      answer =
          entry
              .bound()
              .call(
                  message.client().listener(),
                  () -> {
                    try {
                      Decision decision = notNull(entry.hook().content(view, spooled));
                      return new Answer(decision, view.state(), spooled.newBody());
                    } finally {
                      spooled.end();
                    }
                  });
      return answer;
    } finally {
      if (answer.isEmpty()) {
        spooled.abandon();
      }
    }
  }
}
