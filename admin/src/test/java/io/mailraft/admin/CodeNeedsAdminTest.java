package io.mailraft.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.ExtensionRegistry;
import io.mailraft.api.admin.AccessProto;
import io.mailraft.api.admin.Role;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Scripts and cluster documents are expensive to read and to run, so only admins can send them. */
final class CodeNeedsAdminTest {
  private static final Pattern FIELD =
      Pattern.compile("(.*_)?(code|script|yaml|document|rules)(_.*)?");

  private static final Pattern READS_CODE =
      Pattern.compile(
          "Script\\.compile\\(|ScriptTrial\\.run\\(|ClusterDocumentYaml\\.(parse|read|understand|settings)\\(");

  /** Classes of the node that read scripts or documents, with the methods that pass them text. */
  private static final Map<String, List<String>> READERS =
      Map.of(
          "DocumentRpcs",
          List.of("ApplyDocument"),
          "EffectiveSettingsRpc",
          List.of("EffectiveSettings"),
          "Hooks",
          List.of("ApplyDocument"),
          "MailExtraction",
          List.of(), // A local command, which reads the document of a backup.
          "ReplyRpc",
          List.of("TestReply"),
          "RewritingRpc",
          List.of("TestRewriting"),
          "ScriptRpc",
          List.of("ApplyDocument", "TestScript"),
          "ScriptTrial",
          List.of("TestScript"));

  /** Returns all methods of the admin API by their names. */
  private static Map<String, MethodDescriptorProto> methods() throws Exception {
    ExtensionRegistry options = ExtensionRegistry.newInstance();
    options.add(AccessProto.access);
    Map<String, MethodDescriptorProto> methods = new TreeMap<>();
    try (InputStream in = Role.class.getResourceAsStream("/io/mailraft/api/descriptors.binpb")) {
      for (FileDescriptorProto file : FileDescriptorSet.parseFrom(in, options).getFileList()) {
        if (file.getPackage().equals("mailraft.admin.v1")) {
          for (ServiceDescriptorProto service : file.getServiceList()) {
            service.getMethodList().forEach(method -> methods.put(method.getName(), method));
          }
        }
      }
    }
    return methods;
  }

  private static Role role(MethodDescriptorProto method) {
    return method.getOptions().getExtension(AccessProto.access).getRole();
  }

  private static boolean hasCode(Descriptor type, Set<Descriptor> seen) {
    return seen.add(type)
        && type.getFields().stream()
            .anyMatch(field ->
                field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
                    ? hasCode(field.getMessageType(), seen)
                    : FIELD.matcher(field.getName()).matches());
  }

  @Test
  void i12_each_method_with_a_field_for_code_or_a_document_needs_admin() throws Exception {
    Map<String, Role> roles = new TreeMap<>();
    for (MethodDescriptorProto method : methods().values()) {
      String request = method.getInputType().replace(".mailraft.admin.v1", "io.mailraft.api.admin");
      Descriptor type = (Descriptor) Class.forName(request).getMethod("getDescriptor").invoke(null);
      if (hasCode(type, new HashSet<>())) {
        roles.put(method.getName(), role(method));
      }
    }
    assertThat(roles)
        .containsKeys("ApplyDocument", "TestReply", "TestRewriting", "TestScript")
        .allSatisfy((method, role) -> assertThat(role).as(method).isEqualTo(Role.ADMIN));
  }

  @Test
  void i12_only_methods_for_admins_reach_the_readers_of_code_and_documents() throws Exception {
    Set<String> found = new TreeSet<>();
    for (String module :
        List.of("admin", "events", "feedback", "http", "ingress", "node", "policy", "security")) {
      try (Stream<Path> files = Files.walk(Path.of("..", module, "src/main/java"))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          if (READS_CODE.matcher(Files.readString(file)).find()) {
            found.add(file.getFileName().toString().replace(".java", ""));
          }
        }
      }
    }
    assertThat(found).as("add new readers to READERS").isEqualTo(READERS.keySet());
    Map<String, MethodDescriptorProto> methods = methods();
    assertThat(READERS.values().stream().flatMap(List::stream))
        .allSatisfy(name ->
            assertThat(role(Objects.requireNonNull(methods.get(name), name)))
                .as(name)
                .isEqualTo(Role.ADMIN));
  }
}
