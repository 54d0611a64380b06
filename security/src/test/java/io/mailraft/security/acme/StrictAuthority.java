package io.mailraft.security.acme;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.pkcs.PKCS10CertificationRequest;
import org.shredzone.acme4j.toolbox.JSON;
import org.shredzone.acme4j.toolbox.JSONBuilder;

/**
 * ACME server on loopback whose refusals a test sets, in the forms of Boulder, the server of Let's
 * Encrypt. It checks no signatures, and connects to nobody. Its certificates last 90 days.
 */
public final class StrictAuthority implements AutoCloseable {
  /** Step at which a {@link Rule} applies. */
  public enum Step {
    NEW_ORDER,
    FINALIZE,
    /** The finalization is accepted, and the order turns invalid afterwards. */
    ISSUANCE
  }

  /** Result of the validation of a name, if it is not valid. */
  public enum Validation {
    INVALID,
    INTERNAL_ERROR,
    DEACTIVATED,
    EXPIRED,
    PENDING_FOREVER,
    ONLY_DNS_CHALLENGE
  }

  /**
   * Problem document (RFC 8555 6.7). One with the status 429 has a Retry-After of ten hours.
   *
   * @param subproblems names for which it has a subproblem
   */
  public record Problem(int status, String type, String detail, List<String> subproblems) {
    public Problem(int status, String type, String detail) {
      this(status, type, detail, List.of());
    }

    private Map<String, Object> json() {
      List<Map<String, Object>> parts = new ArrayList<>();
      for (String name : subproblems) {
        parts.add(Map.of("type", ERROR + type, "detail", detail, "identifier", identifier(name)));
      }
      return Map.of("type", ERROR + type, "detail", detail, "subproblems", parts);
    }
  }

  /** Refuses the orders with some names. */
  private record Rule(Step step, Function<List<String>, Optional<Problem>> problem) {}

  /**
   * An issued certificate.
   *
   * @param replaced serial number of the certificate that its order has named, from 1; 0: none
   */
  public record Issued(Set<String> names, int replaced) {}

  private static final class Order {
    private final List<String> names;
    private final int replaced;
    private final Map<String, String> results = new HashMap<>();
    private Optional<Problem> error = Optional.empty();
    private String certificate = "";

    Order(List<String> names, int replaced) {
      this.names = names;
      this.replaced = replaced;
    }

    String status() {
      if (error.isPresent() || results.values().stream().anyMatch(it -> !it.equals("valid"))) {
        return "invalid";
      }
      return results.size() < names.size() ? "pending" : certificate.isEmpty() ? "ready" : "valid";
    }
  }

  private static final String ERROR = "urn:ietf:params:acme:error:";

  private final InstantSource clock;
  private final HttpServer server;
  private final KeyPair key = KeyPairGenerator.getInstance("EC").generateKeyPair();
  private final List<Rule> rules = new CopyOnWriteArrayList<>();
  private final Map<String, Validation> validations = new HashMap<>();
  private final List<Order> orders = new ArrayList<>();
  private final List<List<String>> requested = new CopyOnWriteArrayList<>();
  private final List<Issued> issued = new CopyOnWriteArrayList<>();
  private int stuckPolls;

  public StrictAuthority(InstantSource clock) throws IOException, GeneralSecurityException {
    this.clock = clock;
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::handle);
    server.start();
  }

  public String directory() {
    return url("directory");
  }

  private String url(String path) {
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/" + path;
  }

  /** Refuses the orders for which a function returns a problem. */
  public void refuse(Step step, Function<List<String>, Optional<Problem>> problem) {
    rules.add(new Rule(step, problem));
  }

  /** Refuses each order that has a name. */
  public void refuse(Step step, String name, Problem problem) {
    refuse(step, names -> Optional.of(problem).filter(_ -> names.contains(name)));
  }

  public synchronized void fail(String name, Validation result) {
    validations.put(name, result);
  }

  public synchronized void acceptAll() {
    rules.clear();
    validations.clear();
  }

  /** Returns the names of each request for an order, also of refused ones. */
  public List<List<String>> requested() {
    return List.copyOf(requested);
  }

  public List<Issued> issued() {
    return List.copyOf(issued);
  }

  /** Returns how often a client has read an authorization that stays pending. */
  public synchronized int stuckPolls() {
    return stuckPolls;
  }

  private Optional<Problem> problem(Step step, List<String> names) {
    return rules.stream()
        .filter(rule -> rule.step() == step)
        .flatMap(rule -> rule.problem().apply(names).stream())
        .findFirst();
  }

  private synchronized void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
      String text = body.isEmpty() ? "" : new String(decoded(JSON.parse(body), "payload"), UTF_8);
      JSON payload = text.isEmpty() ? JSON.empty() : JSON.parse(text);
      List<String> path = List.of(exchange.getRequestURI().getPath().substring(1).split("/", -1));
      exchange.getResponseHeaders().set("Replay-Nonce", "bm9uY2U");
      switch (path.getFirst()) {
        case "directory" ->
            send(
                exchange,
                200,
                Map.of(
                    "newNonce", url("nonce"),
                    "newAccount", url("account"),
                    "newOrder", url("new-order"),
                    "renewalInfo", url("renewal")));
        case "nonce" -> exchange.sendResponseHeaders(200, -1);
        case "account" -> {
          exchange.getResponseHeaders().set("Location", url("account"));
          send(exchange, 200, Map.of("status", "valid"));
        }
        case "renewal" ->
            send(
                exchange,
                200,
                Map.of(
                    "suggestedWindow",
                    Map.of("start", "2100-01-01T00:00:00Z", "end", "2100-01-02T00:00:00Z")));
        case "new-order" -> newOrder(exchange, payload);
        default -> handleOrder(exchange, path, payload);
      }
    }
  }

  private static byte[] decoded(JSON json, String field) {
    return Base64.getUrlDecoder().decode(json.get(field).asString());
  }

  private void newOrder(HttpExchange exchange, JSON payload) throws IOException {
    List<String> names =
        payload.get("identifiers").asArray().stream()
            .map(each -> each.asObject().get("value").asString())
            .toList();
    requested.add(names);
    int replaced =
        payload
            .get("replaces")
            .map(JSON.Value::asString)
            .map(id -> Base64.getUrlDecoder().decode(id.substring(id.indexOf('.') + 1)))
            .map(serial -> new BigInteger(serial).intValue())
            .orElse(0);
    Optional<Problem> problem = problem(Step.NEW_ORDER, names);
    if (problem.isPresent()) {
      send(exchange, problem.get());
    } else if (replaced > 0
        && orders.stream()
            .anyMatch(order -> order.replaced == replaced && !order.status().equals("invalid"))) {
      send(exchange, new Problem(409, "alreadyReplaced", "another order replaces it"));
    } else {
      orders.add(new Order(names, replaced));
      exchange.getResponseHeaders().set("Location", url("order/" + (orders.size() - 1)));
      send(exchange, 201, order(orders.size() - 1));
    }
  }

  private void handleOrder(HttpExchange exchange, List<String> path, JSON payload)
      throws IOException {
    int id = Integer.parseInt(path.get(1));
    Order order = orders.get(id);
    switch (path.getFirst()) {
      case "authorization" -> {
        if (payload.contains("status")) {
          order.results.put(path.get(2), "deactivated");
        }
        send(exchange, 200, authorization(id, path.get(2)));
      }
      case "challenge" -> {
        validate(order, path.get(2));
        send(exchange, 200, challenge(id, path.get(2)));
      }
      case "finalize" -> {
        Optional<Problem> problem = problem(Step.FINALIZE, order.names);
        if (problem.isPresent()) {
          send(exchange, problem.get());
          return;
        }
        order.error = problem(Step.ISSUANCE, order.names);
        if (order.error.isEmpty()) {
          order.certificate = issue(order, decoded(payload, "csr"));
        }
        send(exchange, 200, order(id));
      }
      case "certificate" ->
          send(exchange, 200, "application/pem-certificate-chain", order.certificate);
      default -> send(exchange, 200, order(id));
    }
  }

  private void validate(Order order, String name) {
    switch (validations.get(name)) {
      case null -> order.results.put(name, "valid");
      case INVALID, INTERNAL_ERROR -> order.results.put(name, "invalid");
      case DEACTIVATED -> order.results.put(name, "deactivated");
      case EXPIRED -> order.results.put(name, "expired");
      case PENDING_FOREVER, ONLY_DNS_CHALLENGE -> {}
    }
  }

  private static Map<String, Object> identifier(String name) {
    return Map.of("type", "dns", "value", name);
  }

  private Map<String, Object> order(int id) {
    Order order = orders.get(id);
    Map<String, Object> json = new HashMap<>();
    json.put("status", order.status());
    json.put("identifiers", order.names.stream().map(StrictAuthority::identifier).toList());
    json.put(
        "authorizations",
        order.names.stream().map(name -> url("authorization/" + id + "/" + name)).toList());
    json.put("finalize", url("finalize/" + id));
    json.put("certificate", url("certificate/" + id));
    order.error.ifPresent(error -> json.put("error", error.json()));
    return json;
  }

  private Map<String, Object> authorization(int id, String name) {
    if (validations.get(name) == Validation.PENDING_FOREVER) {
      stuckPolls++;
    }
    return Map.of(
        "status", orders.get(id).results.getOrDefault(name, "pending"),
        "identifier", identifier(name),
        "challenges", List.of(challenge(id, name)));
  }

  private Map<String, Object> challenge(int id, String name) {
    Validation planned = validations.get(name);
    Map<String, Object> json = new HashMap<>();
    json.put("type", planned == Validation.ONLY_DNS_CHALLENGE ? "dns-01" : "http-01");
    json.put("url", url("challenge/" + id + "/" + name));
    json.put("token", "t" + id + "-" + orders.get(id).names.indexOf(name));
    String result = orders.get(id).results.getOrDefault(name, "pending");
    json.put("status", result.equals("valid") || result.equals("pending") ? result : "invalid");
    if (result.equals("invalid")) {
      String type = planned == Validation.INTERNAL_ERROR ? "serverInternal" : "connection";
      json.put("error", new Problem(400, type, "validation failed: " + type).json());
    }
    return json;
  }

  @SuppressWarnings("JavaUtilDate") // Bouncy Castle needs this type.
  private String issue(Order order, byte[] csr) throws IOException {
    Instant now = clock.instant();
    var request = new PKCS10CertificationRequest(csr);
    // RFC 5280 limits a common name to 64 characters.
    if (request.getSubject().getRDNs().length > 0) {
      throw new IOException("the request has a subject");
    }
    GeneralName[] names =
        order.names.stream()
            .map(name -> new GeneralName(GeneralName.dNSName, name))
            .toArray(GeneralName[]::new);
    var certificate =
        new X509v3CertificateBuilder(
                new X500Name("CN=strict authority"),
                BigInteger.valueOf(issued.size() + 1L),
                Date.from(now.minusSeconds(60)),
                Date.from(now.plus(Duration.ofDays(90))),
                request.getSubject(),
                request.getSubjectPublicKeyInfo())
            .addExtension(Extension.subjectAlternativeName, true, new GeneralNames(names))
            .addExtension(
                Extension.authorityKeyIdentifier, false, new AuthorityKeyIdentifier(new byte[20]));
    try {
      var signer = new JcaContentSignerBuilder("SHA256withECDSA").build(key.getPrivate());
      String encoded =
          Base64.getMimeEncoder().encodeToString(certificate.build(signer).getEncoded());
      issued.add(new Issued(Set.copyOf(order.names), order.replaced));
      return "-----BEGIN CERTIFICATE-----\n" + encoded + "\n-----END CERTIFICATE-----\n";
    } catch (OperatorCreationException e) {
      throw new IOException(e);
    }
  }

  private static void send(HttpExchange exchange, Problem problem) throws IOException {
    if (problem.status() == 429) {
      exchange.getResponseHeaders().set("Retry-After", "36000");
    }
    send(exchange, problem.status(), "application/problem+json", text(problem.json()));
  }

  private static void send(HttpExchange exchange, int status, Map<String, ?> json)
      throws IOException {
    send(exchange, status, "application/json", text(json));
  }

  private static String text(Map<String, ?> json) {
    JSONBuilder builder = new JSONBuilder();
    json.forEach(builder::put);
    return builder.toString();
  }

  private static void send(HttpExchange exchange, int status, String type, String body)
      throws IOException {
    byte[] bytes = body.getBytes(UTF_8);
    exchange.getResponseHeaders().set("Content-Type", type);
    // With a new connection for each request, no delayed acknowledgement slows the next one.
    exchange.getResponseHeaders().set("Connection", "close");
    exchange.sendResponseHeaders(status, bytes.length);
    exchange.getResponseBody().write(bytes);
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
