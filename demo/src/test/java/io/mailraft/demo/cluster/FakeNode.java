package io.mailraft.demo.cluster;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Program that only prints the ready line of a node and answers {@code /readyz}. */
final class FakeNode {
  private FakeNode() {}

  public static void main(String[] args) throws IOException, InterruptedException {
    String config = Files.readString(Path.of(args[0]));
    String id = find("id: (n[0-9])", config);
    if (config.contains("invalid-config")) {
      System.err.println("bad config");
      System.exit(78); // Exit status of a node with an invalid config file.
    }
    HttpServer server =
        HttpServer.create(
            new InetSocketAddress(
                InetAddress.getLoopbackAddress(),
                Integer.parseInt(find("http: .*:([0-9]+)\"", config))),
            0);
    server.createContext(
        "/readyz",
        exchange -> {
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    server.start();
    System.out.println("mailraft " + id + " ready: SMTP none");
    new CountDownLatch(1).await();
  }

  private static String find(String pattern, String text) {
    Matcher matcher = Pattern.compile(pattern).matcher(text);
    if (!matcher.find()) {
      throw new IllegalArgumentException("no " + pattern + " in " + text);
    }
    return matcher.group(1);
  }
}
