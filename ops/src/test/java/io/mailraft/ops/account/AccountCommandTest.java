package io.mailraft.ops.account;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.okhttp.OkHttpServerBuilder;
import io.grpc.stub.StreamObserver;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.GetAccountRequest;
import io.mailraft.api.admin.KeyInfo;
import io.mailraft.api.admin.RemoveKeyRequest;
import io.mailraft.api.admin.RemoveKeyResponse;
import io.mailraft.api.admin.UpdateAccountRequest;
import io.mailraft.api.admin.WhoAmIRequest;
import io.mailraft.api.admin.WhoAmIResponse;
import io.mailraft.ops.Main;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Help.Ansi;

/** The requests of the commands for accounts, with a fake admin API. */
class AccountCommandTest {
  private static final AccountInfo SHOP =
      AccountInfo.newBuilder()
          .setName("shop")
          .addKeys(KeyInfo.newBuilder().setId("mr_plain"))
          .addKeys(KeyInfo.newBuilder().setId("mr_owner").addHasCreated("domain shop.example"))
          .build();

  private final List<Message> changes = new CopyOnWriteArrayList<>();
  private final StringWriter text = new StringWriter();
  private volatile int formatLevel = 2;
  private Server server;

  private final class Accounts extends AccountsGrpc.AccountsImplBase {
    @Override
    public void whoAmI(WhoAmIRequest request, StreamObserver<WhoAmIResponse> reply) {
      answer(reply, WhoAmIResponse.newBuilder().setFormatLevel(formatLevel).build());
    }

    @Override
    public void getAccount(GetAccountRequest request, StreamObserver<AccountInfo> reply) {
      answer(reply, SHOP);
    }

    @Override
    public void updateAccount(UpdateAccountRequest request, StreamObserver<AccountInfo> reply) {
      changes.add(request);
      answer(reply, SHOP);
    }

    @Override
    public void removeKey(RemoveKeyRequest request, StreamObserver<RemoveKeyResponse> reply) {
      changes.add(request);
      answer(reply, RemoveKeyResponse.getDefaultInstance());
    }
  }

  private static <R> void answer(StreamObserver<R> reply, R response) {
    reply.onNext(response);
    reply.onCompleted();
  }

  @BeforeEach
  void listen() throws IOException {
    server =
        OkHttpServerBuilder.forPort(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                InsecureServerCredentials.create())
            .addService(new Accounts())
            .build()
            .start();
  }

  @AfterEach
  void stop() throws InterruptedException {
    server.shutdownNow().awaitTermination();
  }

  private int run(String line) {
    PrintWriter out = new PrintWriter(text, true);
    String all = "account " + line + " --server 127.0.0.1:" + server.getPort();
    return Main.run(out, out, Ansi.OFF, all.split(" "));
  }

  @Test
  void set_sends_only_the_given_options() {
    assertThat(run("set shop --quota recipients=7/day --no-any-domain")).isZero();

    assertThat(changes)
        .containsExactly(
            UpdateAccountRequest.newBuilder()
                .setAccount(AccountInfo.newBuilder().setName("shop").addQuota("recipients=7/day"))
                .addAllFields(List.of("quota", "anyDomain"))
                .build());
  }

  @Test
  void an_older_node_gets_no_request_with_which_it_would_change_more() {
    formatLevel = 0;

    assertThat(run("set shop --weight 2")).isEqualTo(1);
    assertThat(run("add blog --generate --domain shop.example")).isEqualTo(1);
    assertThat(run("key remove shop mr_owner")).isEqualTo(1);
    assertThat(text.toString())
        .contains("older version", "replace a whole account", "share a domain", "--keep-created");
    assertThat(changes).isEmpty();

    assertThat(run("key remove shop mr_plain")).isZero();
    assertThat(run("key remove shop mr_owner --remove-domains")).isZero();
    assertThat(changes).hasSize(2);
  }
}
