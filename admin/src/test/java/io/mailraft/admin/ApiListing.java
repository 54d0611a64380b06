package io.mailraft.admin;

import com.google.api.AnnotationsProto;
import com.google.api.HttpRule;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumValueDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.ExtensionRegistry;
import io.mailraft.api.admin.AccessProto;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * List of all methods, fields and enum values of the admin API. The key of an entry is what clients
 * refer to, and the value is what must stay the same.
 */
final class ApiListing {
  private static final String PACKAGE = "mailraft.admin.v1";

  private ApiListing() {}

  /** Returns the descriptors of the admin API. */
  static List<FileDescriptorProto> files() throws IOException {
    ExtensionRegistry extensions = ExtensionRegistry.newInstance();
    extensions.add(AnnotationsProto.http);
    extensions.add(AccessProto.access);
    try (InputStream in =
        ApiListing.class.getResourceAsStream("/io/mailraft/api/descriptors.binpb")) {
      return FileDescriptorSet.parseFrom(Objects.requireNonNull(in), extensions)
          .getFileList()
          .stream()
          .filter(file -> file.getPackage().equals(PACKAGE))
          .toList();
    }
  }

  static Map<String, String> of(List<FileDescriptorProto> files) {
    Map<String, String> entries = new TreeMap<>();
    for (FileDescriptorProto file : files) {
      file.getMessageTypeList().forEach(type -> addMessage(type, "", entries));
      file.getEnumTypeList().forEach(type -> addEnum(type, "", entries));
      file.getServiceList().forEach(service -> addService(service, entries));
    }
    return entries;
  }

  private static void addMessage(DescriptorProto type, String prefix, Map<String, String> entries) {
    String name = prefix + type.getName();
    for (FieldDescriptorProto field : type.getFieldList()) {
      String kind =
          field.getTypeName().isEmpty()
              ? field.getType().name().substring("TYPE_".length()).toLowerCase(Locale.ROOT)
              : local(field.getTypeName());
      String repeated =
          field.getLabel() == FieldDescriptorProto.Label.LABEL_REPEATED ? "repeated " : "";
      entries.put(
          "field " + name + "." + field.getName(), field.getNumber() + " " + repeated + kind);
    }
    type.getNestedTypeList().forEach(nested -> addMessage(nested, name + ".", entries));
    type.getEnumTypeList().forEach(nested -> addEnum(nested, name + ".", entries));
  }

  private static void addEnum(
      EnumDescriptorProto type, String prefix, Map<String, String> entries) {
    for (EnumValueDescriptorProto value : type.getValueList()) {
      entries.put(
          "value " + prefix + type.getName() + "." + value.getName(),
          String.valueOf(value.getNumber()));
    }
  }

  private static void addService(ServiceDescriptorProto service, Map<String, String> entries) {
    for (MethodDescriptorProto method : service.getMethodList()) {
      String name = service.getName() + "." + method.getName();
      entries.put(
          "method " + name,
          local(method.getInputType())
              + " -> "
              + (method.getServerStreaming() ? "stream " : "")
              + local(method.getOutputType()));
      HttpRule rule = method.getOptions().getExtension(AnnotationsProto.http);
      rule.getAllFields()
          .forEach((field, value) -> {
            if (value.toString().startsWith("/")) {
              entries.put("call " + field.getName() + " " + value, name);
            }
          });
    }
  }

  private static String local(String typeName) {
    return typeName.replace("." + PACKAGE + ".", "");
  }
}
