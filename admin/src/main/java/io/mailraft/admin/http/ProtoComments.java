package io.mailraft.admin.http;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.DescriptorProtos.SourceCodeInfo.Location;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Comments of the protobuf files, from the descriptors that the build creates. */
final class ProtoComments {
  private static final String RESOURCE = "/io/mailraft/api/descriptors.binpb";

  private final Map<String, String> comments = new HashMap<>();

  private ProtoComments() {}

  /** Reads the comments. */
  static ProtoComments read() {
    ProtoComments comments = new ProtoComments();
    try (InputStream in = ProtoComments.class.getResourceAsStream(RESOURCE)) {
      if (in == null) {
        throw new IOException("missing resource file " + RESOURCE);
      }
      FileDescriptorSet.parseFrom(in).getFileList().forEach(comments::add);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the descriptors of the API", e);
    }
    return comments;
  }

  /**
   * Returns the comment of a service, method, message, field or enum value; empty if it has none.
   *
   * @param name full name, like {@code mailraft.admin.v1.Cluster.Status}
   */
  String of(String name) {
    return comments.getOrDefault(name, "");
  }

  private void add(FileDescriptorProto file) {
    for (Location location : file.getSourceCodeInfo().getLocationList()) {
      String text =
          (location.getLeadingComments() + location.getTrailingComments())
              .strip()
              .lines()
              .map(String::strip)
              .filter(line -> !line.isEmpty())
              .collect(Collectors.joining("\n"));
      List<Integer> path = location.getPathList();
      // A path is a field of FileDescriptorProto, the index in it, and so on.
      if (!text.isEmpty() && (path.size() == 2 || path.size() == 4)) {
        String name = name(file, path);
        if (!name.isEmpty()) {
          comments.put(file.getPackage() + "." + name, text);
        }
      }
    }
  }

  /** Returns the name at a path without the package; empty for other paths. */
  private static String name(FileDescriptorProto file, List<Integer> path) {
    int index = path.get(1);
    return switch (path.getFirst()) {
      case FileDescriptorProto.SERVICE_FIELD_NUMBER -> {
        ServiceDescriptorProto service = file.getService(index);
        yield path.size() == 2
            ? service.getName()
            : member(
                service.getName(),
                path,
                ServiceDescriptorProto.METHOD_FIELD_NUMBER,
                at -> service.getMethod(at).getName());
      }
      case FileDescriptorProto.MESSAGE_TYPE_FIELD_NUMBER -> {
        DescriptorProto message = file.getMessageType(index);
        yield path.size() == 2
            ? message.getName()
            : member(
                message.getName(),
                path,
                DescriptorProto.FIELD_FIELD_NUMBER,
                at -> message.getField(at).getName());
      }
      case FileDescriptorProto.ENUM_TYPE_FIELD_NUMBER -> {
        EnumDescriptorProto type = file.getEnumType(index);
        yield path.size() == 2
            ? type.getName()
            : member(
                type.getName(),
                path,
                EnumDescriptorProto.VALUE_FIELD_NUMBER,
                at -> type.getValue(at).getName());
      }
      default -> "";
    };
  }

  /** Function from the index of a member to its name. */
  @FunctionalInterface
  private interface Members {
    String name(int index);
  }

  private static String member(String of, List<Integer> path, int kind, Members members) {
    return path.get(2) == kind ? of + "." + members.name(path.get(3)) : "";
  }
}
