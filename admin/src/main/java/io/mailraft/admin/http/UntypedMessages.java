package io.mailraft.admin.http;

import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import java.io.InputStream;

/**
 * Marshaller that hides the classes of messages from Armeria's transcoder. For each class that it
 * sees, the transcoder generates a converter to JSON, which {@link AdminJsonApi} never uses. That
 * would take a third of the start of a node.
 */
final class UntypedMessages implements Marshaller<InputStream> {
  private static final UntypedMessages MARSHALLER = new UntypedMessages();

  private UntypedMessages() {}

  /** Returns the methods and the schema of a service, without its classes. */
  static ServiceDescriptor describe(ServerServiceDefinition service) {
    ServiceDescriptor typed = service.getServiceDescriptor();
    ServiceDescriptor.Builder untyped =
        ServiceDescriptor.newBuilder(typed.getName())
            .setSchemaDescriptor(typed.getSchemaDescriptor());
    for (var method : typed.getMethods()) {
      untyped.addMethod(method.toBuilder(MARSHALLER, MARSHALLER).build());
    }
    return untyped.build();
  }

  @Override
  public InputStream stream(InputStream message) {
    return message;
  }

  @Override
  public InputStream parse(InputStream message) {
    return message;
  }
}
