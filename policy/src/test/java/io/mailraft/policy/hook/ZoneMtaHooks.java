package io.mailraft.policy.hook;

import io.mailraft.api.log.DkimKey;
import io.mailraft.config.hook.HttpHookConfig;
import io.mailraft.policy.http.HookClient;
import io.mailraft.runtime.tls.Authorities;
import io.mailraft.runtime.tls.HttpClients;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Chain with a hook in ZoneMTA's format, for tests. */
public final class ZoneMtaHooks implements Supplier<HookChain>, AutoCloseable {
  private final HookChain chain;

  private ZoneMtaHooks(HttpHookConfig config, AutoCloseable hook) {
    HookRunner runner = new HookRunner(config.name(), config.limits(), getClass().getClassLoader());
    BoundHook bound =
        new BoundHook(
            config.name(),
            hook,
            Optional.of(runner),
            config.limits().onError(),
            hook,
            new SimpleMeterRegistry());
    this.chain = new HookChain(List.of(bound), Optional.empty());
  }

  /** Returns a chain whose hook checks logins. */
  public static ZoneMtaHooks auth(HttpHookConfig config) {
    return new ZoneMtaHooks(
        config,
        new ZoneMtaLogin(
            new HookClient(
                new HttpClients(Authorities.of(List.of())), config, _ -> Optional.empty())));
  }

  /** Returns a chain whose hook checks senders. It passes DKIM keys on without storing them. */
  public static ZoneMtaHooks sender(HttpHookConfig config) {
    return new ZoneMtaHooks(
        config,
        new ZoneMtaSender(
            new HookClient(
                new HttpClients(Authorities.of(List.of())), config, _ -> Optional.empty()),
            (domain, selector, pem) ->
                DkimKey.newBuilder()
                    .setDomainName(domain)
                    .setKeySelector(selector)
                    .setId("stored " + pem)
                    .build()));
  }

  /** Returns the chain, which the caller must close. */
  @Override
  public HookChain get() {
    if (!chain.retain()) {
      throw new IllegalStateException("a user has closed the chain more than once");
    }
    return chain;
  }

  @Override
  public void close() {
    chain.end();
  }
}
