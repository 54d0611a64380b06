package io.mailraft.admin;

import static io.mailraft.admin.call.ErrorStatus.error;
import static io.mailraft.admin.call.ErrorStatus.respond;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.mailraft.api.admin.ListSecretsRequest;
import io.mailraft.api.admin.ListSecretsResponse;
import io.mailraft.api.admin.RemoveSecretRequest;
import io.mailraft.api.admin.RemoveSecretResponse;
import io.mailraft.api.admin.SecretInfo;
import io.mailraft.api.admin.SecretsGrpc;
import io.mailraft.api.admin.SetSecretRequest;
import io.mailraft.api.admin.SetSecretResponse;
import io.mailraft.api.secrets.SealedSecret;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.security.secrets.SecretStore;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** gRPC service for secrets. Never returns or logs them. */
final class SecretService extends SecretsGrpc.SecretsImplBase {
  private static final Logger LOG = LoggerFactory.getLogger(SecretService.class);
  private static final int PAGE = 1000;

  private final SecretStore secrets;

  SecretService(SecretStore secrets) {
    this.secrets = secrets;
  }

  @Override
  public void setSecret(SetSecretRequest request, StreamObserver<SetSecretResponse> observer) {
    respond(
        observer,
        () -> {
          String name = request.getName();
          if (!SecretStore.isName(name)) {
            throw new IllegalArgumentException(
                "invalid name: a secret has a name of 1 to 100 letters, digits, dots, hyphens and"
                    + " underscores");
          }
          int bytes = request.getValue().size();
          if (bytes == 0 || bytes > SecretStore.BYTES_MAX) {
            throw new IllegalArgumentException(
                "the secret has " + bytes + " bytes; allowed are 1 to " + SecretStore.BYTES_MAX);
          }
          if (!request.getCreate()) {
            secrets.set(name, request.getValue().toByteArray());
          } else if (!secrets.create(name, request.getValue().toByteArray())) {
            throw error(
                Status.ALREADY_EXISTS,
                "the secret " + name + " exists already; choose another name");
          }
          LOG.info("secret set name={}", name);
          return SetSecretResponse.getDefaultInstance();
        });
  }

  @Override
  public void removeSecret(
      RemoveSecretRequest request, StreamObserver<RemoveSecretResponse> observer) {
    respond(
        observer,
        () -> {
          if (!SecretStore.isName(request.getName()) || !secrets.remove(request.getName())) {
            throw error(Status.NOT_FOUND, "there is no secret with this name");
          }
          LOG.info("secret removed name={}", request.getName());
          return RemoveSecretResponse.getDefaultInstance();
        });
  }

  @Override
  public void listSecrets(
      ListSecretsRequest request, StreamObserver<ListSecretsResponse> observer) {
    respond(
        observer,
        () -> {
          List<Row<SealedSecret>> rows = secrets.list(request.getCursor(), PAGE + 1);
          ListSecretsResponse.Builder response =
              ListSecretsResponse.newBuilder()
                  .setNext(rows.size() > PAGE ? rows.get(PAGE - 1).key() : "");
          rows.stream()
              .limit(PAGE)
              .forEach(row ->
                  response.addSecrets(
                      SecretInfo.newBuilder()
                          .setName(row.key())
                          .setChangedMillis(row.writtenMillis())));
          return response.build();
        });
  }
}
