package io.mailraft.delivery.tls;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.mailraft.demo.TestAuthority;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/** HTTPS server with the MTA-STS policies of test domains. */
public final class PolicyHost implements AutoCloseable {
  private final HttpServer server;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Map<String, String> policies = new ConcurrentHashMap<>();
  private final CountDownLatch closed = new CountDownLatch(1);
  private final AtomicInteger requests = new AtomicInteger();

  /** Starts a server with a certificate for the policy hosts of these domains. */
  public PolicyHost(TestAuthority authority, String... domains) throws IOException {
    String[] names = new String[domains.length];
    for (int i = 0; i < domains.length; i++) {
      names[i] = "mta-sts." + domains[i];
    }
    HttpsServer https =
        HttpsServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    https.setHttpsConfigurator(new HttpsConfigurator(authority.issue(names).context()));
    https.setExecutor(threads);
    https.createContext(
        "/.well-known/mta-sts.txt",
        exchange -> {
          requests.incrementAndGet();
          String host = exchange.getRequestHeaders().getFirst("Host").replaceAll(":.*", "");
          String policy = policies.get(host.substring("mta-sts.".length()));
          if (policy == null) {
            exchange.sendResponseHeaders(404, -1);
          } else {
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write(policy.getBytes(StandardCharsets.UTF_8));
            if (policy.endsWith("...")) {
              exchange.getResponseBody().flush();
              await();
            }
          }
          exchange.close();
        });
    https.start();
    this.server = https;
  }

  private void await() {
    try {
      closed.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  public int port() {
    return server.getAddress().getPort();
  }

  /** Returns the number of requests so far. */
  public int requests() {
    return requests.get();
  }

  /** Sets the policy file of a domain. After a text that ends in "..." the answer never ends. */
  public void policy(String domain, String text) {
    policies.put(domain, text);
  }

  /** Removes a policy, so that requests get 404. */
  public void remove(String domain) {
    policies.remove(domain);
  }

  @Override
  public void close() {
    closed.countDown();
    server.stop(0);
    threads.shutdownNow();
  }
}
