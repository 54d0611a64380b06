package io.mailraft.admin.http;

import com.google.api.AnnotationsProto;
import com.google.api.HttpRule;
import com.google.common.base.Splitter;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoServiceDescriptorSupplier;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Method of the admin API that is also an HTTP call.
 *
 * @param descriptor the gRPC method
 * @param verb HTTP method in lower case
 * @param path path with the parameters in braces, like {@code /v1/admin/operations/{id}}
 * @param hasBody whether the fields of the request are in the body instead of the query
 */
record AdminMethod(MethodDescriptor descriptor, String verb, String path, boolean hasBody) {
  private static final Pattern PARAMETER = Pattern.compile("\\{([^}]+)}");

  /** Returns the methods of a service that have the option {@code google.api.http}. */
  static Stream<AdminMethod> of(ServerServiceDefinition service) {
    return service.getServiceDescriptor().getSchemaDescriptor()
            instanceof ProtoServiceDescriptorSupplier proto
        ? proto.getServiceDescriptor().getMethods().stream()
            .filter(method -> method.getOptions().hasExtension(AnnotationsProto.http))
            .map(AdminMethod::of)
        : Stream.empty();
  }

  private static AdminMethod of(MethodDescriptor method) {
    HttpRule rule = method.getOptions().getExtension(AnnotationsProto.http);
    boolean hasBody = !rule.getBody().isEmpty();
    return switch (rule.getPatternCase()) {
      case GET -> new AdminMethod(method, "get", rule.getGet(), hasBody);
      case PUT -> new AdminMethod(method, "put", rule.getPut(), hasBody);
      case POST -> new AdminMethod(method, "post", rule.getPost(), hasBody);
      case DELETE -> new AdminMethod(method, "delete", rule.getDelete(), hasBody);
      case PATCH -> new AdminMethod(method, "patch", rule.getPatch(), hasBody);
      case CUSTOM, PATTERN_NOT_SET ->
          throw new IllegalArgumentException(method.getFullName() + ": unsupported HTTP method");
    };
  }

  /** Returns the path in the form that Armeria prints: {@code /v1/admin/operations/:id}. */
  String pattern() {
    return PARAMETER.matcher(path).replaceAll(":$1");
  }

  /**
   * Returns the parameters in a path, by the fields of the request; empty if this method has
   * another path.
   */
  Optional<Map<String, String>> match(String actual) {
    List<String> expected = Splitter.on('/').splitToList(path);
    List<String> parts = Splitter.on('/').limit(expected.size() + 1).splitToList(actual);
    if (parts.size() != expected.size()) {
      return Optional.empty();
    }
    Map<String, String> fields = new HashMap<>();
    for (int i = 0; i < parts.size(); i++) {
      Matcher parameter = PARAMETER.matcher(expected.get(i));
      if (parameter.matches()) {
        fields.put(parameter.group(1), URLDecoder.decode(parts.get(i), StandardCharsets.UTF_8));
      } else if (!expected.get(i).equals(parts.get(i))) {
        return Optional.empty();
      }
    }
    return Optional.of(fields);
  }

  /**
   * Returns the path for the OpenAPI document. There, two paths must not differ only in the names
   * of their parameters, so {@code {account.name}} is {@code {name}}.
   */
  String documentedPath() {
    String documented = path;
    for (String field : pathFields()) {
      documented = documented.replace("{" + field + "}", "{" + shortName(field) + "}");
    }
    return documented;
  }

  /** Returns the last name of a field path. */
  static String shortName(String fieldPath) {
    return fieldPath.substring(fieldPath.lastIndexOf('.') + 1);
  }

  /** Returns the fields of the request that the path contains, like {@code account.name}. */
  List<String> pathFields() {
    return Splitter.on('/')
        .splitToStream(path)
        .map(PARAMETER::matcher)
        .filter(Matcher::matches)
        .map(found -> found.group(1))
        .toList();
  }

  /** Returns the fields of the request that are not in the path. */
  List<FieldDescriptor> otherFields() {
    List<String> inPath = pathFields();
    return descriptor.getInputType().getFields().stream()
        .filter(field -> !inPath.contains(field.getName()))
        .toList();
  }

  /**
   * Returns the fields of the request that can be query parameters, by their names. Those of a
   * message have names like {@code selection.olderThan}.
   */
  Map<String, FieldDescriptor> parameters() {
    Map<String, FieldDescriptor> parameters = new LinkedHashMap<>();
    for (FieldDescriptor field : otherFields()) {
      if (field.getJavaType() != FieldDescriptor.JavaType.MESSAGE) {
        parameters.put(field.getJsonName(), field);
      } else if (!field.isRepeated()) {
        for (FieldDescriptor inner : field.getMessageType().getFields()) {
          parameters.put(field.getJsonName() + "." + inner.getJsonName(), inner);
        }
      }
    }
    return parameters;
  }

  /** Returns the field of the request with a path like {@code account.name}. */
  FieldDescriptor field(String fieldPath) {
    return field(descriptor.getInputType(), fieldPath);
  }

  private static FieldDescriptor field(Descriptor type, String fieldPath) {
    int dot = fieldPath.indexOf('.');
    String name = dot < 0 ? fieldPath : fieldPath.substring(0, dot);
    FieldDescriptor field =
        Optional.ofNullable(type.findFieldByName(name))
            .orElseThrow(
                () -> new IllegalArgumentException(type.getFullName() + " has no field " + name));
    return dot < 0 ? field : field(field.getMessageType(), fieldPath.substring(dot + 1));
  }
}
