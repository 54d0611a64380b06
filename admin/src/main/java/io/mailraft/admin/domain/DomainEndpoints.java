package io.mailraft.admin.domain;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.admin.domain.check.DomainCheck;
import io.mailraft.admin.domain.check.Finding;
import io.mailraft.config.node.AccessRight;
import io.mailraft.config.problem.UnknownName;
import io.mailraft.config.value.DomainName;
import io.mailraft.config.value.EnumNames;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.ErrorFormat;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.HttpApi;
import io.mailraft.ingress.http.resend.ResendIds;
import io.mailraft.ingress.http.submission.CallAudit;
import io.mailraft.ingress.http.submission.SubmissionEndpoints;
import io.mailraft.ingress.http.v1.ProblemDetails;
import io.mailraft.ingress.http.v1.QueryParameters;
import io.mailraft.ingress.http.v1.SelfService;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.limit.KeyedPermits;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.AccountException;
import io.mailraft.security.account.AccountException.Reason;
import io.mailraft.security.domain.Domain;
import io.mailraft.security.domain.Domains;
import io.mailraft.security.secrets.SecretsUnavailableException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Calls with which an account adds, proves, checks and removes its domains: below /v1/domains, and
 * in the form of Resend.
 */
public final class DomainEndpoints {
  /** Limit of concurrent calls that look up records or generate a key. */
  private static final int CONCURRENT_MAX = 8;

  private static final Duration RETRY_AFTER = Duration.ofSeconds(5);

  private final SubmissionEndpoints shared;
  private final SelfService calls;
  private final Domains domains;
  private final DomainViews views;
  private final KeyedPermits limiter = new KeyedPermits(CONCURRENT_MAX);

  public DomainEndpoints(HttpApi api, Domains domains, DomainViews views) {
    this.shared = api.shared();
    this.calls = api.selfService();
    this.domains = domains;
    this.views = views;
  }

  /** Call in one of the formats. */
  @FunctionalInterface
  private interface Call {
    void serve(HttpCall exchange, Account account, DomainFormat format)
        throws IOException, QueueException, AccountException, SecretsUnavailableException;
  }

  /** Registers the calls with a server. */
  public void register(ServerBuilder server) {
    Map.of(
            "/v1/domains",
            DomainFormat.V1,
            "/domains",
            DomainFormat.RESEND,
            "/resend/domains",
            DomainFormat.RESEND)
        .forEach((path, format) -> {
          ErrorFormat errors = format.errors();
          server
              .route()
              .get(path)
              .build(
                  calls.reading(in(format, this::list), errors, "limit", cursorParameter(format)));
          server.route().post(path).build(calls.changing(in(format, this::add), errors));
          server
              .route()
              .get(path + "/{domain}")
              .build(calls.reading(in(format, this::show), errors));
          server
              .route()
              .delete(path + "/{domain}")
              .build(calls.changing(in(format, this::remove), errors));
          server
              .route()
              .post(path + "/{domain}/verify")
              .build(calls.changing(in(format, this::verify), errors));
        });
    server
        .route()
        .post("/v1/domains/{domain}/rotate")
        .build(calls.changing(in(DomainFormat.V1, this::rotate)));
    server
        .route()
        .get("/v1/domains/{domain}/check")
        .build(shared.service(AccessRight.READ, this::check, ProblemDetails.FORMAT));
  }

  private SelfService.Call in(DomainFormat format, Call call) {
    return (exchange, account) -> {
      KeyedPermits.Permit permit = acquire(exchange.clientName());
      try {
        call.serve(exchange, account, format);
      } catch (SecretsUnavailableException e) {
        // The cause names nodes and keys of the cluster, and the node logs it.
        throw new QueueException(QueueException.Reason.BUSY, "DKIM keys cannot be stored now", e);
      } finally {
        permit.release();
      }
    };
  }

  private KeyedPermits.Permit acquire(String client) throws ApiException {
    return limiter
        .acquire(client)
        .orElseThrow(() ->
            ApiException.tooMany("calls for domains", limiter.hasFairShare(client), RETRY_AFTER));
  }

  private Domain own(HttpCall exchange, Account account) throws AccountException {
    return DomainName.of(name(exchange.path("domain"), account))
        .filter(account.limits()::keyAllows)
        .flatMap(name -> domains.store().ofAccount(account.id(), name))
        .orElseThrow(() -> unknown(exchange, account));
  }

  private String name(String id, Account account) {
    return ResendIds.domain(
        id,
        domains
            .store()
            .ofAccount(account.id())
            .map(Domain::name)
            .filter(account.limits()::keyAllows));
  }

  /** The hint names only a domain that the key of the request can list. */
  private AccountException unknown(HttpCall exchange, Account account) {
    return new AccountException(
        Reason.UNKNOWN,
        UnknownName.DOMAIN.text(
            exchange.path("domain"),
            domains
                .store()
                .ofAccount(account.id())
                .map(Domain::name)
                .filter(account.limits()::keyAllows)
                .toList(),
            "GET /v1/domains lists the domains of the account"));
  }

  private static String cursorParameter(DomainFormat format) {
    return format == DomainFormat.V1 ? "cursor" : "after";
  }

  private void list(HttpCall exchange, Account account, DomainFormat format) throws IOException {
    QueryParameters parameters = QueryParameters.of(exchange, "limit", cursorParameter(format));
    String after = name(parameters.text(cursorParameter(format)).orElse(""), account);
    int limit = parameters.limit();
    List<ObjectNode> found =
        domains
            .store()
            .ofAccount(account.id())
            .filter(domain ->
                domain.name().compareTo(after) > 0 && account.limits().keyAllows(domain.name()))
            .limit(limit + 1L)
            .map(domain -> format.json(exchange, views.summary(domain)))
            .toList();
    boolean more = found.size() > limit;
    List<ObjectNode> page = more ? found.subList(0, limit) : found;
    Map<String, Object> body;
    if (format != DomainFormat.V1) {
      body = Map.of("object", "list", "data", page, "has_more", more);
    } else if (more) {
      body = Map.of("domains", page, "next", page.getLast().path("name").asText());
    } else {
      body = Map.of("domains", page);
    }
    exchange.json(HttpStatus.OK, Json.of(body));
  }

  private void add(HttpCall exchange, Account account, DomainFormat format)
      throws IOException, QueueException, AccountException, SecretsUnavailableException {
    SelfService.Fields fields =
        format == DomainFormat.V1
            ? calls.body(exchange, "name", "returnPathDomain")
            : resendFields(exchange);
    String name =
        fields
            .value("name", DomainName::ofSenders)
            .orElseThrow(() -> InputException.field("name", "is missing"));
    if (!account.limits().keyAllows(name)) {
      throw new AccountException(
          Reason.FORBIDDEN, "the key of this request is bound to other domains");
    }
    Optional<String> returnPath =
        format == DomainFormat.V1
            ? fields.value("returnPathDomain", text -> text)
            : fields.value("custom_return_path", label -> label + "." + name);
    Domain claim = domains.claim(name, account.id(), returnPath, calls.lineage(account));
    CallAudit.name("add own domain", name);
    exchange.json(HttpStatus.CREATED, Json.of(format.json(exchange, views.details(claim))));
  }

  /** Reads a new domain of Resend. Its region and its tracking have no effect on the mail. */
  private SelfService.Fields resendFields(HttpCall exchange) throws IOException {
    SelfService.Fields fields =
        calls.body(
            exchange,
            "name",
            "custom_return_path",
            "region",
            "open_tracking",
            "click_tracking",
            "tracking_subdomain",
            "tls",
            "capabilities");
    if (!fields.tree("tls").asText("opportunistic").equals("opportunistic")) {
      throw InputException.field("tls", "must be opportunistic; only the operator can require TLS");
    }
    JsonNode capabilities = fields.tree("capabilities");
    if (capabilities.path("sending").asText().equals("disabled")
        || capabilities.path("receiving").asText().equals("enabled")) {
      throw InputException.field("capabilities", "a domain can only send, and cannot receive");
    }
    return fields;
  }

  private void show(HttpCall exchange, Account account, DomainFormat format)
      throws IOException, AccountException {
    Domain domain = own(exchange, account);
    exchange.json(HttpStatus.OK, Json.of(format.json(exchange, views.details(domain))));
  }

  private void verify(HttpCall exchange, Account account, DomainFormat format)
      throws IOException, QueueException, AccountException {
    Domain verified =
        views.verify(own(exchange, account)).orElseThrow(() -> unknown(exchange, account));
    exchange.json(HttpStatus.OK, Json.of(format.json(exchange, views.details(verified))));
  }

  private void rotate(HttpCall exchange, Account account, DomainFormat format)
      throws IOException, QueueException, AccountException, SecretsUnavailableException {
    Domain domain = own(exchange, account);
    if (domain.owners().size() > 1) {
      throw new AccountException(
          Reason.FORBIDDEN, "only the operator can change the keys of " + domain.name());
    }
    var _ = domains.rotateKeys(domain);
    CallAudit.name("rotate own DKIM keys", domain.name());
    show(exchange, account, format);
  }

  private void remove(HttpCall exchange, Account account, DomainFormat format)
      throws IOException, QueueException, AccountException {
    Domain domain = own(exchange, account);
    domains.removeOwn(domain);
    CallAudit.name("remove own domain", domain.name());
    String id = ResendIds.ofDomain(exchange, domain.name());
    exchange.json(
        HttpStatus.OK,
        Json.of(
            format == DomainFormat.V1
                ? Map.of("removed", 1, "notice", DomainViews.removalNotice(domain.name()))
                : Map.of("object", "domain", "id", id, "deleted", true)));
  }

  private void check(HttpCall exchange) throws IOException, QueueException {
    QueryParameters.of(exchange);
    String text = exchange.path("domain");
    String domain =
        DomainName.of(text)
            .filter(name -> name.indexOf('.') > 0)
            .orElseThrow(() ->
                new InputException(
                    Fault.INVALID_PARAMETER,
                    InputException.quoted(text) + " is not a domain such as example.com"));
    // The findings name the DKIM keys and the source addresses of the domain.
    if (!shared.access().readsAll(exchange)
        && shared.context().rights(exchange).problem(domain).isPresent()) {
      throw new ApiException(
          HttpStatus.FORBIDDEN,
          "Forbidden",
          "a client without the role read can check only domains from which it can send");
    }
    KeyedPermits.Permit permit = acquire(exchange.clientName());
    List<Finding> findings;
    try {
      findings = views.check(domain, Optional.empty());
    } finally {
      permit.release();
    }
    exchange.json(
        HttpStatus.OK,
        Json.of(
            new Result(
                domain, DomainCheck.failed(findings), findings.stream().map(Check::of).toList())));
  }

  private record Result(String domain, boolean failed, List<Check> checks) {}

  private record Check(
      String status,
      String topic,
      String text,
      @Nullable String consequence,
      @Nullable String remedy) {
    static Check of(Finding finding) {
      return new Check(
          EnumNames.of(finding.status()),
          finding.topic(),
          finding.text(),
          finding.consequence().isEmpty() ? null : finding.consequence(),
          finding.remedy().orElse(null));
    }
  }
}
