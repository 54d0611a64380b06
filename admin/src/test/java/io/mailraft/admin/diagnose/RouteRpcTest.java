package io.mailraft.admin.diagnose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.mailraft.api.admin.RecipientRoute;
import io.mailraft.api.admin.RefusedZone;
import io.mailraft.api.admin.RouteRequest;
import io.mailraft.api.admin.RouteResponse;
import io.mailraft.config.ConfigLoader;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.queue.model.QueueException;
import io.mailraft.router.Router;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.Reservations;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RouteRpcTest {
  @TempDir private Path directory;

  private RouteRpc routeRpc() {
    try {
      return readSettings();
    } catch (ConfigException | IOException e) {
      throw new AssertionError(e);
    }
  }

  private RouteRpc readSettings() throws ConfigException, IOException {
    Path file = directory.resolve("mailraft.yaml");
    Files.writeString(
        file,
        """
        smtp:
          - { name: inside, listen: "127.0.0.1:2525", maxHeaderBytes: 1KiB }
          - { name: outside, listen: "192.0.2.1:25", allow: [192.0.2.0/24] }
        zones:
          offers: { routingHeaders: { x-user-id: [a b] } }
          news: { senderDomains: [example.com] }
          gmail: { recipientDomains: ["*.b\\u00fccher.example"] }
          near: { originAddresses: [192.0.2.0/24] }
        """);
    MailraftConfig config = ConfigLoader.load(file);
    return new RouteRpc(
        config.smtp(),
        new Router(config.zones()),
        name -> new Account(name, name.equals("trusted")),
        () -> Optional.of(Reservations.NONE),
        _ -> Optional.empty());
  }

  private RouteResponse ask(Consumer<RouteRequest.Builder> change) {
    RouteRequest.Builder request = RouteRequest.newBuilder().addRecipients("a@other.example");
    change.accept(request);
    try {
      return routeRpc().handle(request.build());
    } catch (QueueException e) {
      throw new AssertionError(e);
    }
  }

  private RecipientRoute first(Consumer<RouteRequest.Builder> change) {
    return ask(change).getRoutes(0);
  }

  @Test
  void a_trusted_account_can_choose_the_zone_on_any_listener() {
    for (String user : new String[] {"", "other", "trusted"}) {
      RouteResponse answer =
          ask(request ->
              request.setListener("outside").setAccount(user).addHeaders("X-Sending-Zone: offers"));
      boolean trusted = user.equals("trusted");
      assertThat(answer.getTrusted()).as(user).isEqualTo(trusted);
      assertThat(answer.getRoutes(0).getZone()).as(user).isEqualTo(trusted ? "offers" : "default");
    }
  }

  @Test
  void routes_are_in_the_order_of_the_recipients() {
    RouteResponse response =
        ask(request -> request.addRecipients("b@EU.xn--bcher-kva.example").setOrigin("192.0.2.7"));
    assertThat(response.getListener()).isEqualTo("inside");
    assertThat(response.getTrusted()).isTrue();
    assertThat(response.getRoutesList())
        .containsExactly(
            RecipientRoute.newBuilder()
                .setRecipient("a@other.example")
                .setZone("near")
                .setRule("originAddresses")
                .setMatch("192.0.2.0/24")
                .build(),
            RecipientRoute.newBuilder()
                .setRecipient("b@EU.xn--bcher-kva.example")
                .setZone("gmail")
                .setRule("recipientDomains")
                .setMatch("*.xn--bcher-kva.example")
                .build());
  }

  @Test
  void headers_are_parsed_as_in_received_messages() {
    assertThat(first(r -> r.setSender("x@example.com")).getZone()).isEqualTo("news");
    assertThat(first(r -> r.addHeaders("From: \"b@c.example\" (x) <a@Example.COM>")).getZone())
        .isEqualTo("news");
    assertThat(
            first(r -> r.setSender("x@example.com").addHeaders("From: a@third.example")).getZone())
        .isEqualTo("default");
    assertThat(first(r -> r.addHeaders("Subject: x").addHeaders("X-USER-ID :  A B ")).getMatch())
        .isEqualTo("x-user-id: a b");
  }

  @Test
  void the_listener_determines_whether_clients_are_trusted() {
    assertThat(first(r -> r.addHeaders("X-Sending-Zone: gmail")).getRule())
        .isEqualTo("X-Sending-Zone");
    RouteResponse outside =
        ask(request ->
            request
                .setListener("outside")
                .addHeaders("X-Sending-Zone: gmail")
                .setOrigin("192.0.2.200"));
    assertThat(outside.getListener()).isEqualTo("outside");
    assertThat(outside.getTrusted()).isFalse();
    assertThat(outside.getRoutes(0).getZone()).isEqualTo("near");
    assertThat(outside.getRoutes(0).getRefusedList())
        .containsExactly(refused("gmail", "X-Sending-Zone", "not trusted"));
  }

  private static RefusedZone refused(String zone, String rule, String reason) {
    return RefusedZone.newBuilder().setZone(zone).setRule(rule).setReason(reason).build();
  }

  @Test
  void invalid_requests_are_rejected_with_the_reason() {
    assertRejected(r -> r.clearRecipients(), "0 recipients; expected 1 to 1000");
    assertRejected(
        r -> r.addAllRecipients(Collections.nCopies(1000, "a@b.example")),
        "1001 recipients; expected 1 to 1000");
    assertRejected(
        r -> r.addRecipients("nobody"), "'nobody' is not an address such as user@example.com");
    assertRejected(r -> r.setSender("x"), "'x' is not an address such as user@example.com");
    assertRejected(
        r -> r.addHeaders("no header"), "'no header' is not a header such as \"Name: value\"");
    assertRejected(
        r -> r.addHeaders("A: b\r\nX-Sending-Zone: c"),
        "'A: b\r\nX-Sending-Zone: c' is not a header such as \"Name: value\"");
    assertRejected(
        r -> r.addHeaders("A: " + "b".repeat(2000)),
        "the headers are larger than the listener's limit of 1024 bytes");
    assertRejected(
        r -> r.setListener("other"),
        "'other' is not an SMTP listener of this node; it has inside, outside");
    for (String origin : new String[] {"localhost", "192.0.2.0/24", "192.0.2.1/32", "1", "%"}) {
      assertRejected(
          r -> r.setOrigin(origin),
          "'" + origin + "' is not a client address such as 192.0.2.1 or 2001:db8::1");
    }
  }

  private void assertRejected(Consumer<RouteRequest.Builder> change, String message) {
    assertThatIllegalArgumentException().isThrownBy(() -> ask(change)).withMessage(message);
  }
}
