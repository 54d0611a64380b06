package io.mailraft.admin;

import static io.mailraft.admin.call.ErrorStatus.respond;

import io.grpc.stub.StreamObserver;
import io.mailraft.admin.call.Caller;
import io.mailraft.admin.diagnose.EffectiveSettingsRpc;
import io.mailraft.admin.diagnose.RouteLookup;
import io.mailraft.admin.document.DocumentRpcs;
import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.ApplyDocumentResponse;
import io.mailraft.api.admin.ConfirmDocumentRequest;
import io.mailraft.api.admin.ConfirmDocumentResponse;
import io.mailraft.api.admin.DocumentHistoryRequest;
import io.mailraft.api.admin.DocumentHistoryResponse;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.admin.EditDocumentRequest;
import io.mailraft.api.admin.EditDocumentResponse;
import io.mailraft.api.admin.EffectiveSettingsRequest;
import io.mailraft.api.admin.EffectiveSettingsResponse;
import io.mailraft.api.admin.GetDocumentRequest;
import io.mailraft.api.admin.GetDocumentResponse;
import io.mailraft.config.problem.Setting;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.security.account.Account;
import io.mailraft.security.secrets.SecretStore;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** gRPC service for the cluster document, and for the settings in force. */
final class DocumentService extends DocumentsGrpc.DocumentsImplBase {
  private final DocumentRpcs documents;
  private final EffectiveSettingsRpc effectiveSettings;

  /**
   * Creates the service of a node.
   *
   * @param settings the settings that are in force, with their origins
   * @param routes finds the hosts of a domain
   * @param secrets secrets that the cluster document can refer to
   */
  DocumentService(
      QueueAdministration queue,
      Supplier<List<Setting>> settings,
      RouteLookup routes,
      SecretStore secrets,
      Supplier<Stream<Account>> accounts) {
    this.documents =
        new DocumentRpcs(
            queue.documents(),
            queue::zones,
            queue::cluster,
            queue.documentConfirmation(),
            secrets::exists,
            accounts,
            () -> queue.accounts().names(),
            queue.selectionOperations()::moveHeld);
    this.effectiveSettings = new EffectiveSettingsRpc(settings, queue, routes);
  }

  @Override
  public void applyDocument(
      ApplyDocumentRequest request, StreamObserver<ApplyDocumentResponse> observer) {
    respond(observer, () -> documents.apply(request));
  }

  @Override
  public void editDocument(
      EditDocumentRequest request, StreamObserver<EditDocumentResponse> observer) {
    respond(observer, () -> documents.edit(request));
  }

  @Override
  public void confirmDocument(
      ConfirmDocumentRequest request, StreamObserver<ConfirmDocumentResponse> observer) {
    respond(observer, () -> documents.confirm(request));
  }

  @Override
  public void getDocument(
      GetDocumentRequest request, StreamObserver<GetDocumentResponse> observer) {
    respond(observer, () -> documents.get(request, Caller.current()));
  }

  @Override
  public void documentHistory(
      DocumentHistoryRequest request, StreamObserver<DocumentHistoryResponse> observer) {
    respond(observer, documents::history);
  }

  @Override
  public void effectiveSettings(
      EffectiveSettingsRequest request, StreamObserver<EffectiveSettingsResponse> observer) {
    respond(observer, () -> effectiveSettings.handle(request));
  }
}
