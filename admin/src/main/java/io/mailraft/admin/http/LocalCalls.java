package io.mailraft.admin.http;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.linecorp.armeria.common.QueryParams;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** GET calls of the admin API that the node makes itself, for the client of the present request. */
final class LocalCalls {
  private final List<Target> targets;

  /** Method of a service, with the HTTP call that it serves. */
  private record Target(AdminMethod call, ServerMethodDefinition<?, ?> method) {}

  /**
   * @param services services that check the role of the client
   */
  LocalCalls(List<ServerServiceDefinition> services) {
    this.targets =
        services.stream()
            .flatMap(service ->
                AdminMethod.of(service)
                    .filter(call -> call.verb().equals("get"))
                    .map(call -> new Target(call, method(service, call))))
            .toList();
  }

  private static ServerMethodDefinition<?, ?> method(
      ServerServiceDefinition service, AdminMethod call) {
    String name =
        MethodDescriptor.generateFullMethodName(
            service.getServiceDescriptor().getName(), call.descriptor().getName());
    return Objects.requireNonNull(service.getMethod(name), name);
  }

  /**
   * Makes a call, and waits for its response.
   *
   * @param address path and query, like {@code /v1/admin/queue?by=zone}
   * @throws StatusRuntimeException if the call fails
   */
  Message get(String address) {
    int query = address.indexOf('?');
    String path = query < 0 ? address : address.substring(0, query);
    QueryParams parameters =
        query < 0 ? QueryParams.of() : QueryParams.fromQueryString(address.substring(query + 1));
    for (Target target : targets) {
      Optional<Map<String, String>> inPath = target.call().match(path);
      if (inPath.isPresent()) {
        return call(target, inPath.get(), parameters);
      }
    }
    throw Status.NOT_FOUND
        .withDescription("unknown path " + path + "; /v1/openapi.json lists all calls")
        .asRuntimeException();
  }

  @SuppressWarnings("unchecked") // All messages of the admin API are protobuf messages.
  private static Message call(Target target, Map<String, String> inPath, QueryParams parameters) {
    ServerMethodDefinition<Message, Message> method =
        (ServerMethodDefinition<Message, Message>) target.method();
    Message.Builder request =
        ((PrototypeMarshaller<Message>) method.getMethodDescriptor().getRequestMarshaller())
            .getMessagePrototype()
            .newBuilderForType();
    inPath.forEach((name, value) -> set(request, name, value));
    parameters.forEach((name, value) -> set(request, name, value));
    UnaryCall call = new UnaryCall(method.getMethodDescriptor());
    ServerCall.Listener<Message> listener =
        method.getServerCallHandler().startCall(call, new Metadata());
    listener.onMessage(request.build());
    listener.onHalfClose();
    try {
      return call.response.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.UNAVAILABLE.withDescription("the node is stopping").asRuntimeException();
    } catch (ExecutionException e) {
      throw Status.fromThrowable(e).asRuntimeException();
    } finally {
      listener.onComplete();
    }
  }

  /**
   * Sets a field of the request, or adds a value to a list.
   *
   * @param name as in the query: {@code zone}, or {@code selection.zones} for a field of a message
   */
  private static void set(Message.Builder request, String name, String value) {
    int dot = name.indexOf('.');
    String first = dot < 0 ? name : name.substring(0, dot);
    FieldDescriptor field =
        request.getDescriptorForType().getFields().stream()
            .filter(known -> known.getJsonName().equals(first) || known.getName().equals(first))
            .filter(known -> dot < 0 || known.getJavaType() == FieldDescriptor.JavaType.MESSAGE)
            .filter(known -> dot < 0 || !known.isRepeated())
            .findFirst()
            .orElseThrow(() -> invalid("this call has no parameter " + name));
    if (dot >= 0) {
      set(request.getFieldBuilder(field), name.substring(dot + 1), value);
      return;
    }
    Object converted;
    try {
      converted =
          switch (field.getJavaType()) {
            case STRING -> value;
            case INT -> Integer.parseUnsignedInt(value);
            case LONG -> Long.parseUnsignedLong(value);
            case BOOLEAN -> Boolean.parseBoolean(value);
            default -> throw invalid(name + " cannot be a query parameter here");
          };
    } catch (NumberFormatException e) {
      throw invalid(name + ": " + value + " is not a number");
    }
    if (field.isRepeated()) {
      request.addRepeatedField(field, converted);
    } else {
      request.setField(field, converted);
    }
  }

  private static StatusRuntimeException invalid(String text) {
    return Status.INVALID_ARGUMENT.withDescription(text).asRuntimeException();
  }

  /** Call with one response, without a connection. */
  private static final class UnaryCall extends ServerCall<Message, Message> {
    private final MethodDescriptor<Message, Message> method;
    private final CompletableFuture<Message> response = new CompletableFuture<>();
    private Optional<Message> message = Optional.empty();

    UnaryCall(MethodDescriptor<Message, Message> method) {
      this.method = method;
    }

    @Override
    public void request(int count) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(Message sent) {
      message = Optional.of(sent);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (status.isOk() && message.isPresent()) {
        response.complete(message.get());
      } else {
        response.completeExceptionally(status.asRuntimeException());
      }
    }

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public MethodDescriptor<Message, Message> getMethodDescriptor() {
      return method;
    }
  }
}
