package io.mailraft.admin;

import static io.mailraft.admin.call.ErrorStatus.error;
import static io.mailraft.admin.call.ErrorStatus.respond;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.mailraft.api.admin.CertificateInfo;
import io.mailraft.api.admin.CertificatesGrpc;
import io.mailraft.api.admin.ListCertificatesRequest;
import io.mailraft.api.admin.ListCertificatesResponse;
import io.mailraft.api.admin.RenewCertificateRequest;
import io.mailraft.api.admin.RenewCertificateResponse;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.node.ListenerCertificate;
import io.mailraft.security.acme.AcmeFollower;
import io.mailraft.security.acme.AcmeOrders;
import io.mailraft.security.auth.AccessControl;
import io.mailraft.security.auth.TlsIdentity;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** gRPC service for the certificates of the listeners. */
final class CertificateService extends CertificatesGrpc.CertificatesImplBase {
  private final MailraftConfig config;
  private final AccessControl access;
  private final AcmeFollower acme;
  private final AcmeOrders orders;

  CertificateService(
      MailraftConfig config, AccessControl access, AcmeFollower acme, AcmeOrders orders) {
    this.config = config;
    this.access = access;
    this.acme = acme;
    this.orders = orders;
  }

  @Override
  public void listCertificates(
      ListCertificatesRequest request, StreamObserver<ListCertificatesResponse> observer) {
    respond(
        observer,
        () -> {
          ListCertificatesResponse.Builder response =
              ListCertificatesResponse.newBuilder().setNode(config.node().id());
          orders.info().ifPresent(response::setAcme);
          // Afterwards, so that the certificate of a finished order is in the response.
          acme.refresh();
          Set<TlsIdentity> identities = new LinkedHashSet<>(access.identities());
          if (response.hasAcme()) {
            identities.add(acme.identity());
          }
          for (TlsIdentity identity : identities) {
            for (X509Certificate certificate : identity.certificates()) {
              response.addCertificates(info(identity, certificate));
            }
          }
          return response.build();
        });
  }

  private CertificateInfo info(TlsIdentity identity, X509Certificate certificate)
      throws CertificateParsingException {
    ListenerCertificate source = identity.source();
    CertificateInfo.Builder info =
        CertificateInfo.newBuilder()
            .setSource(source.toString())
            .addAllListeners(config.tlsListeners().getOrDefault(source, List.of()))
            .setTemporary(identity.isTemporary());
    (source instanceof ListenerCertificate.Acme ? acme.failure() : identity.reloadFailure())
        .ifPresent(info::setError);
    if (!info.getTemporary()) {
      info.setIssuer(certificate.getIssuerX500Principal().getName())
          .setNotAfterMillis(Math.max(0, certificate.getNotAfter().toInstant().toEpochMilli()));
      Collection<List<?>> names = certificate.getSubjectAlternativeNames();
      if (names != null) {
        // Each entry has the type of the name, then its value, which is no text for rare types.
        names.stream()
            .map(name -> name.get(1))
            .filter(String.class::isInstance)
            .forEach(name -> info.addNames(name.toString()));
      }
    }
    return info.build();
  }

  @Override
  public void renewCertificate(
      RenewCertificateRequest request, StreamObserver<RenewCertificateResponse> observer) {
    respond(
        observer,
        () -> {
          if (!orders.request(request.getOnlyIfNeeded())) {
            throw error(
                Status.FAILED_PRECONDITION,
                "the cluster orders no certificate, because no section acme accepts the terms of an"
                    + " authority; renew certificate files with the program that has created them");
          }
          return RenewCertificateResponse.getDefaultInstance();
        });
  }
}
