package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumValueDescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumValueOptions;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldOptions;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import io.mailraft.api.format.Format;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that every field, record kind and enum value that is newer than the last release declares
 * its format level, and that released ones have not changed. {@code packaging/test-data} stores the
 * formats of a release.
 */
class FormatsTest {
  private static final Path RELEASES = Path.of("src/test/resources/releases");
  private static final Descriptor TYPE = file().findMessageTypeByName("Outer");

  /** Formats of a release, from the file {@code formats-LEVEL.txt}. */
  private record Release(int level, Set<String> lines) {}

  /** Returns the release with the highest level in a directory; empty if there is none. */
  private static Optional<Release> lastRelease(Path directory) throws IOException {
    for (int level = Formats.LEVEL + 1; level >= 0; level--) {
      Path file = directory.resolve("formats-" + level + ".txt");
      if (Files.exists(file)) {
        return Optional.of(new Release(level, new TreeSet<>(Files.readAllLines(file))));
      }
    }
    return Optional.empty();
  }

  /** Writes the file that {@code packaging/test-data} stores. */
  private static Path store(Path directory) throws IOException {
    return Files.write(
        Files.createDirectories(directory).resolve("formats-" + Formats.LEVEL + ".txt"),
        FormatListing.current().keySet());
  }

  private static List<String> problems(Map<String, Integer> current, Release release) {
    int next = release.level() + 1;
    Set<String> releasedTypes =
        release.lines().stream().map(FormatsTest::type).collect(Collectors.toSet());
    List<String> problems = new ArrayList<>();
    current.forEach((line, since) -> {
      boolean released = release.lines().contains(line);
      // A new message type is used by a new field, which declares the level.
      if (!released && since != next && releasedTypes.contains(type(line))) {
        problems.add("new, so declare [(format.since) = " + next + "]: " + line);
      } else if (released && since > release.level()) {
        problems.add("released already, so remove (format.since) = " + since + ": " + line);
      }
    });
    release.lines().stream()
        .filter(line -> !current.containsKey(line))
        .forEach(line -> problems.add("released, so it must not change: " + line));
    return problems;
  }

  private static String type(String line) {
    return line.substring(0, line.indexOf(' '));
  }

  /** Writes the file that {@code packaging/test-data} stores. */
  @Test
  void the_formats_of_this_version_can_be_kept_for_later_ones() throws Exception {
    Path file = store(Path.of("target"));
    assertThat(Files.readAllLines(file))
        .containsExactlyElementsOf(FormatListing.current().keySet());
  }

  @Test
  void new_fields_declare_their_level_and_released_fields_do_not_change() throws Exception {
    Map<String, Integer> current = FormatListing.current();
    Release release = lastRelease(RELEASES).orElseThrow();
    List<String> problems = problems(current, release);
    if (!problems.isEmpty()) {
      fail(
          "replicas of different versions would differ."
              + " Follow docs/internals/format-changes.md:\n"
              + String.join("\n", problems));
    }
    assertThat(Formats.LEVEL).isGreaterThanOrEqualTo(Collections.max(current.values()));
  }

  @Test
  void after_a_release_a_change_of_the_present_formats_is_reported(@TempDir Path directory)
      throws Exception {
    assertThat(lastRelease(directory)).isEmpty();
    store(directory);
    Release release = lastRelease(directory).orElseThrow();
    Map<String, Integer> changed = new TreeMap<>(FormatListing.current());
    assertThat(problems(changed, release)).isEmpty();
    String removed = changed.keySet().iterator().next();
    changed.remove(removed);
    changed.put("mailraft.log.Envelope 999 added string", 0);
    assertThat(problems(changed, release))
        .containsExactly(
            "new, so declare [(format.since) = %d]: mailraft.log.Envelope 999 added string"
                .formatted(Formats.LEVEL + 1),
            "released, so it must not change: " + removed);
  }

  @Test
  void a_missing_level_and_a_changed_or_removed_field_are_reported() throws Exception {
    Map<String, Integer> current = FormatListing.of(file());
    Release release =
        new Release(
            0,
            Set.of(
                "test.Outer 1 old string",
                "test.Outer 4 inner repeated test.Inner",
                "test.Outer 6 colour test.Colour",
                "test.Outer 9 gone string",
                "test.Colour 0 RED"));
    assertThat(problems(current, release))
        .containsExactly(
            "new, so declare [(format.since) = 1]: test.Outer 5 forgotten string",
            "released, so it must not change: test.Outer 9 gone string");
    assertThat(problems(current, new Release(1, current.keySet()))).isEmpty();
    assertThat(problems(current, new Release(0, current.keySet())))
        .contains("released already, so remove (format.since) = 1: test.Outer 2 added string");
  }

  @Test
  void older_nodes_get_records_without_newer_optional_fields() throws Exception {
    DynamicMessage full =
        message("Outer", Map.of("old", "a", "added", "b")).toBuilder()
            .addRepeatedField(
                TYPE.findFieldByName("inner"), message("Inner", Map.of("old", "c", "added", "d")))
            .build();
    assertThat(Formats.reduce(full, 1)).isEqualTo(full);
    assertThat(Formats.reduce(full, 0))
        .isEqualTo(
            message("Outer", Map.of("old", "a")).toBuilder()
                .addRepeatedField(
                    TYPE.findFieldByName("inner"), message("Inner", Map.of("old", "c")))
                .build());
  }

  @Test
  void error_names_the_feature_that_cannot_be_omitted() throws Exception {
    assertThatThrownBy(() -> Formats.reduce(message("Outer", Map.of("ordered", "x")), 0))
        .isInstanceOfSatisfying(NewerFormatException.class, e -> assertThat(e.level()).isEqualTo(1))
        .hasMessage("fast lanes");
    DynamicMessage colour =
        DynamicMessage.newBuilder(TYPE)
            .setField(
                TYPE.findFieldByName("colour"),
                TYPE.getFile().findEnumTypeByName("Colour").findValueByName("GREEN"))
            .build();
    assertThatThrownBy(() -> Formats.reduce(colour, 0))
        .isInstanceOf(NewerFormatException.class)
        .hasMessage("test.Outer.colour = GREEN");
    assertThat(Formats.reduce(colour, 1)).isEqualTo(colour);
  }

  private static DynamicMessage message(String type, Map<String, String> values) {
    Descriptor descriptor = TYPE.getFile().findMessageTypeByName(type);
    DynamicMessage.Builder message = DynamicMessage.newBuilder(descriptor);
    values.forEach((name, value) -> message.setField(descriptor.findFieldByName(name), value));
    return message.build();
  }

  private static FileDescriptor file() {
    FieldOptions since = FieldOptions.newBuilder().setExtension(Format.since, 1).build();
    FieldOptions feature = since.toBuilder().setExtension(Format.feature, "fast lanes").build();
    EnumValueOptions valueSince =
        EnumValueOptions.newBuilder().setExtension(Format.valueSince, 1).build();
    FileDescriptorProto file =
        FileDescriptorProto.newBuilder()
            .setName("test.proto")
            .setPackage("test")
            .setSyntax("proto3")
            .addMessageType(
                DescriptorProto.newBuilder()
                    .setName("Outer")
                    .addField(field("old", 1, FieldDescriptorProto.Type.TYPE_STRING))
                    .addField(
                        field("added", 2, FieldDescriptorProto.Type.TYPE_STRING).setOptions(since))
                    .addField(
                        field("ordered", 3, FieldDescriptorProto.Type.TYPE_STRING)
                            .setOptions(feature))
                    .addField(
                        field("inner", 4, FieldDescriptorProto.Type.TYPE_MESSAGE)
                            .setTypeName(".test.Inner")
                            .setLabel(FieldDescriptorProto.Label.LABEL_REPEATED))
                    .addField(field("forgotten", 5, FieldDescriptorProto.Type.TYPE_STRING))
                    .addField(
                        field("colour", 6, FieldDescriptorProto.Type.TYPE_ENUM)
                            .setTypeName(".test.Colour")))
            .addMessageType(
                DescriptorProto.newBuilder()
                    .setName("Inner")
                    .addField(field("old", 1, FieldDescriptorProto.Type.TYPE_STRING))
                    .addField(
                        field("added", 2, FieldDescriptorProto.Type.TYPE_STRING).setOptions(since)))
            .addEnumType(
                EnumDescriptorProto.newBuilder()
                    .setName("Colour")
                    .addValue(EnumValueDescriptorProto.newBuilder().setName("RED").setNumber(0))
                    .addValue(
                        EnumValueDescriptorProto.newBuilder()
                            .setName("GREEN")
                            .setNumber(1)
                            .setOptions(valueSince)))
            .build();
    try {
      return FileDescriptor.buildFrom(file, new FileDescriptor[0]);
    } catch (DescriptorValidationException e) {
      throw new IllegalStateException(e);
    }
  }

  private static FieldDescriptorProto.Builder field(
      String name, int number, FieldDescriptorProto.Type type) {
    return FieldDescriptorProto.newBuilder()
        .setName(name)
        .setNumber(number)
        .setType(type)
        .setLabel(FieldDescriptorProto.Label.LABEL_OPTIONAL);
  }
}
