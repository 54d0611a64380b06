package io.mailraft.admin;

import io.grpc.BindableService;
import io.grpc.Metadata;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.mailraft.admin.audit.AuditLog;
import io.mailraft.admin.call.Caller;
import io.mailraft.api.client.AdminClient;
import io.mailraft.security.account.Account;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/** The services of the admin API, with checks of the caller's roles and the audit log. */
public final class AdminServices {
  private final List<BindableService> services;
  private final AuditLog audit;
  private final NodeData data;

  AdminServices(List<BindableService> services, AuditLog audit, NodeData data) {
    this.services = List.copyOf(services);
    this.audit = audit;
    this.data = data;
  }

  /** Returns the services for clients that have the token of the node. */
  public List<ServerServiceDefinition> onAdminPort() {
    return intercepted((context, headers) ->
        Caller.onAdminPort(clientName(headers), context.remoteAddress().getAddress()));
  }

  /** Returns the services for clients that have an account. Others get UNAUTHENTICATED. */
  public List<ServerServiceDefinition> forAccounts() {
    return intercepted((context, _) ->
        Account.of(context)
            .map(account -> Caller.of(account, context.clientAddress()))
            .orElseThrow(() ->
                Status.UNAUTHENTICATED
                    .withDescription("the admin API requires an account")
                    .asRuntimeException()));
  }

  private List<ServerServiceDefinition> intercepted(AccessInterceptor.Identification callers) {
    return services.stream()
        .map(BindableService::bindService)
        .map(service ->
            ServerInterceptors.intercept(
                service,
                new AccessInterceptor(service.getServiceDescriptor(), callers, audit, data)))
        .toList();
  }

  private static String clientName(Metadata headers) {
    return Optional.ofNullable(headers.get(AdminClient.USER))
        .map(name -> new String(name, StandardCharsets.UTF_8))
        .orElse("");
  }
}
