package io.mailraft.admin.domain;

import static io.mailraft.admin.call.ErrorStatus.error;
import static io.mailraft.admin.call.ErrorStatus.respond;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.mailraft.api.admin.AddDkimKeyRequest;
import io.mailraft.api.admin.DkimKeyInfo;
import io.mailraft.api.admin.DkimKeysGrpc;
import io.mailraft.api.admin.RemoveDkimKeyRequest;
import io.mailraft.api.admin.RotateDkimKeysRequest;
import io.mailraft.api.admin.RotateDkimKeysResponse;
import io.mailraft.config.value.DomainName;
import io.mailraft.delivery.dkim.KeyAlgorithm;
import io.mailraft.runtime.shell.ShellCommand;
import io.mailraft.security.domain.DkimKey;
import io.mailraft.security.domain.Domains;
import java.util.List;
import java.util.Set;

/** gRPC service for DKIM keys. Never returns or logs a private key. */
public final class DkimKeyService extends DkimKeysGrpc.DkimKeysImplBase {
  private final Domains domains;
  private final DomainViews views;

  public DkimKeyService(Domains domains, DomainViews views) {
    this.domains = domains;
    this.views = views;
  }

  private static String selector(String text) {
    return DomainName.selector(text)
        .orElseThrow(() ->
            error(
                Status.INVALID_ARGUMENT,
                "invalid selector; expected letters, digits and hyphens, like mail2026"));
  }

  @Override
  public void addDkimKey(AddDkimKeyRequest request, StreamObserver<DkimKeyInfo> observer) {
    respond(
        observer,
        () -> {
          String domain = DomainName.ofSenders(request.getDomain());
          Set<String> before = views.senders(domain);
          boolean mayAdd = !request.getExistingDomain();
          List<String> added = additionNotice(domain);
          DkimKey key;
          if (request.getPrivateKey().isEmpty()) {
            String selector =
                request.getSelector().isEmpty() ? "" : selector(request.getSelector());
            key = domains.generateKey(domain, selector, algorithm(request.getAlgorithm()), mayAdd);
          } else {
            key =
                domains.importKey(
                    domain, selector(request.getSelector()), request.getPrivateKey(), mayAdd);
          }
          return DomainViews.info(key).toBuilder()
              .addAllNotices(added)
              .addAllNotices(views.lostAccess(domain, before))
              .build();
        });
  }

  /** Returns a notice if a key adds its domain, because the name can be mistyped. */
  private List<String> additionNotice(String name) {
    return domains.store().named(name).filter(domain -> !domain.isRemoved()).isPresent()
        ? List.of()
        : List.of(
            "The domain %s is new. If its name is wrong: %s"
                .formatted(name, ShellCommand.of("mailraft domain remove %s --release", name)));
  }

  private static KeyAlgorithm algorithm(String text) {
    if (text.isEmpty()) {
      return KeyAlgorithm.RSA;
    }
    for (KeyAlgorithm algorithm : KeyAlgorithm.values()) {
      if (algorithm.keyType().equals(text)) {
        return algorithm;
      }
    }
    throw new IllegalArgumentException("invalid algorithm; expected rsa or ed25519");
  }

  @Override
  public void rotateDkimKeys(
      RotateDkimKeysRequest request, StreamObserver<RotateDkimKeysResponse> observer) {
    respond(
        observer,
        () -> {
          RotateDkimKeysResponse.Builder response = RotateDkimKeysResponse.newBuilder();
          for (DkimKey key :
              domains.rotateKeys(domains.get(DomainName.ofSenders(request.getDomain())))) {
            response.addKeys(DomainViews.info(key));
          }
          return response.build();
        });
  }

  @Override
  public void removeDkimKey(RemoveDkimKeyRequest request, StreamObserver<DkimKeyInfo> observer) {
    respond(
        observer,
        () -> {
          DkimKey key =
              domains.removeKey(
                  DomainName.ofSenders(request.getDomain()), selector(request.getSelector()));
          return DomainViews.info(key);
        });
  }
}
