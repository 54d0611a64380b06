package io.mailraft.delivery.dns;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Section;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.Type;

/**
 * Client of one name server. A query fails unless its answer is definite, so that the next server
 * is asked (RFC 1034 5.3.3).
 */
final class NameServer extends SimpleResolver {
  private final SimpleResolver withoutEdns;

  NameServer(InetSocketAddress address, Duration timeout) {
    super(address);
    withoutEdns = new SimpleResolver(address);
    withoutEdns.setEDNS(-1);
    for (SimpleResolver each : List.of(this, withoutEdns)) {
      each.setTimeout(timeout);
      each.setIoClientFactory(new AnswerScreen());
    }
  }

  @Override
  public CompletionStage<Message> sendAsync(Message query, Executor executor) {
    // An old server answers a query with EDNS with FORMERR (RFC 6891 7).
    return super.sendAsync(query, executor)
        .thenCompose(answer ->
            answer.getRcode() == Rcode.FORMERR
                ? withoutEdns.sendAsync(query, executor)
                : CompletableFuture.completedFuture(answer))
        .thenCompose(NameServer::definite);
  }

  private static CompletionStage<Message> definite(Message answer) {
    int code = answer.getRcode();
    if (code == Rcode.NXDOMAIN || (code == Rcode.NOERROR && !isReferral(answer))) {
      return CompletableFuture.completedFuture(answer);
    }
    return CompletableFuture.failedFuture(
        new IOException(
            code == Rcode.NOERROR ? "name server offers no recursion" : Rcode.string(code)));
  }

  /** Distinguishes a referral from an answer without data (RFC 2308 2.2). */
  private static boolean isReferral(Message answer) {
    return answer.getSection(Section.ANSWER).isEmpty()
        && !answer.getHeader().getFlag(Flags.AA)
        && !hasAuthority(answer, Type.SOA)
        && (hasAuthority(answer, Type.NS) || !answer.getHeader().getFlag(Flags.RA));
  }

  private static boolean hasAuthority(Message answer, int type) {
    return answer.getSection(Section.AUTHORITY).stream()
        .anyMatch(record -> record.getType() == type);
  }
}
