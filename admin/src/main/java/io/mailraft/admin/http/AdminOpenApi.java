package io.mailraft.admin.http;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.PrettyPrinter;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.mailraft.api.admin.Access;
import io.mailraft.api.admin.AccessProto;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Description of the JSON calls for the OpenAPI document. Texts come from the comments of the
 * protobuf files. A line {@code Example: {...}} in the comment of a method is the example of its
 * request. Several examples have names: {@code Example source: {...}}.
 */
public final class AdminOpenApi {
  private static final Pattern WORD_START = Pattern.compile("([a-z])([A-Z])");
  private static final JsonFactory JSON = new JsonFactory();
  private static final PrettyPrinter LAYOUT =
      new DefaultPrettyPrinter(
          Separators.createDefaultInstance().withObjectFieldValueSpacing(Separators.Spacing.AFTER));

  private static final Pattern EXAMPLE = Pattern.compile("Example ?([a-z]*): (\\{.*)");

  private static final Map<String, String> ERRORS =
      new TreeMap<>(
          Map.of(
              "400", "Problem",
              "401", "Problem",
              "403", "Problem",
              "404", "Problem",
              "409", "Problem",
              "413", "Problem",
              "429", "Later",
              "500", "ServerError",
              "503", "Later"));

  private final Map<String, List<AdminMethod>> paths;

  AdminOpenApi(Collection<AdminMethod> methods) {
    this.paths =
        methods.stream()
            .sorted(Comparator.comparing(AdminMethod::verb))
            .collect(
                Collectors.groupingBy(
                    AdminMethod::documentedPath, TreeMap::new, Collectors.toList()));
  }

  /** Returns an OpenAPI document with the calls added. */
  public String addTo(String document) {
    StringWriter text = new StringWriter();
    try (JsonParser in = JSON.createParser(document);
        JsonGenerator out = JSON.createGenerator(text).setPrettyPrinter(LAYOUT)) {
      new Writer(in, out, ProtoComments.read()).write();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write the OpenAPI document to memory", e);
    }
    return text.toString();
  }

  /** One run of {@link #addTo}. */
  private final class Writer {
    private final JsonParser in;
    private final JsonGenerator out;
    private final ProtoComments comments;
    private final Set<Descriptor> schemas = new LinkedHashSet<>();

    Writer(JsonParser in, JsonGenerator out, ProtoComments comments) {
      this.in = in;
      this.out = out;
      this.comments = comments;
    }

    void write() throws IOException {
      in.nextToken();
      copyObject(
          key -> {
            switch (key) {
              case "tags" -> copyArray(this::writeTags);
              case "paths" -> copyObject(_ -> out.copyCurrentStructure(in), this::writePaths);
              case "components" ->
                  copyObject(
                      component -> {
                        if (component.equals("schemas")) {
                          copyObject(_ -> out.copyCurrentStructure(in), this::writeSchemas);
                        } else {
                          out.copyCurrentStructure(in);
                        }
                      },
                      () -> {});
              default -> out.copyCurrentStructure(in);
            }
          },
          () -> {});
    }

    /** Copies an object whose start is the current token, and adds more fields at its end. */
    private void copyObject(ValueWriter value, Addition addition) throws IOException {
      out.writeStartObject();
      while (in.nextToken() != JsonToken.END_OBJECT) {
        String key = in.currentName();
        out.writeFieldName(key);
        in.nextToken();
        value.write(key);
      }
      addition.write();
      out.writeEndObject();
    }

    private void copyArray(Addition addition) throws IOException {
      out.writeStartArray();
      while (in.nextToken() != JsonToken.END_ARRAY) {
        out.copyCurrentStructure(in);
      }
      addition.write();
      out.writeEndArray();
    }

    private void writeTags() throws IOException {
      Set<ServiceDescriptor> services =
          new TreeSet<>(Comparator.comparing(ServiceDescriptor::getName));
      paths
          .values()
          .forEach(methods -> methods.forEach(at -> services.add(at.descriptor().getService())));
      for (ServiceDescriptor service : services) {
        out.writeStartObject();
        out.writeStringField("name", service.getName());
        String text = comments.of(service.getFullName());
        out.writeStringField("description", "Admin API" + (text.isEmpty() ? "" : ". " + text));
        out.writeEndObject();
      }
    }

    private void writePaths() throws IOException {
      for (Map.Entry<String, List<AdminMethod>> path : paths.entrySet()) {
        out.writeObjectFieldStart(path.getKey());
        for (AdminMethod method : path.getValue()) {
          out.writeObjectFieldStart(method.verb());
          writeOperation(method);
          out.writeEndObject();
        }
        out.writeEndObject();
      }
    }

    private void writeOperation(AdminMethod method) throws IOException {
      MethodDescriptor descriptor = method.descriptor();
      String comment = comments.of(descriptor.getFullName());
      String text =
          comment
              .lines()
              .filter(line -> !EXAMPLE.matcher(line).matches())
              .collect(Collectors.joining(" "));
      out.writeArrayFieldStart("tags");
      out.writeString(descriptor.getService().getName());
      out.writeEndArray();
      out.writeStringField(
          "operationId", descriptor.getService().getName() + "_" + descriptor.getName());
      out.writeStringField("summary", summary(text, descriptor));
      out.writeStringField("description", (text + " " + access(descriptor)).strip());
      out.writeArrayFieldStart("security");
      for (String scheme : List.of("basic", "bearer")) {
        out.writeStartObject();
        out.writeArrayFieldStart(scheme);
        out.writeEndArray();
        out.writeEndObject();
      }
      out.writeEndArray();
      writeParameters(method);
      if (method.hasBody()) {
        writeRequest(method, comment);
      }
      out.writeObjectFieldStart("responses");
      out.writeObjectFieldStart("200");
      out.writeStringField("description", "The result");
      out.writeObjectFieldStart("content");
      out.writeObjectFieldStart("application/json");
      out.writeFieldName("schema");
      writeReference(descriptor.getOutputType());
      out.writeEndObject();
      out.writeEndObject();
      out.writeEndObject();
      for (Map.Entry<String, String> error : ERRORS.entrySet()) {
        out.writeObjectFieldStart(error.getKey());
        out.writeStringField("$ref", "#/components/responses/" + error.getValue());
        out.writeEndObject();
      }
      out.writeEndObject();
    }

    private static String summary(String text, MethodDescriptor method) {
      int end = text.indexOf(". ");
      String first = end < 0 ? text : text.substring(0, end);
      if (first.isEmpty()) {
        String words = WORD_START.matcher(method.getName()).replaceAll("$1 $2");
        return words.charAt(0) + words.substring(1).toLowerCase(Locale.ROOT);
      }
      return first.endsWith(".") ? first.substring(0, first.length() - 1) : first;
    }

    private static String access(MethodDescriptor method) {
      Access access = method.getOptions().getExtension(AccessProto.access);
      return "Needs the role `"
          + access.getRole().name().toLowerCase(Locale.ROOT)
          + "`."
          + (access.getAudited() ? " Calls are recorded in the audit log." : "");
    }

    private void writeParameters(AdminMethod method) throws IOException {
      out.writeArrayFieldStart("parameters");
      for (String path : method.pathFields()) {
        writeParameter(AdminMethod.shortName(path), "path", method.field(path));
      }
      if (!method.hasBody()) {
        for (Map.Entry<String, FieldDescriptor> parameter : method.parameters().entrySet()) {
          writeParameter(parameter.getKey(), "query", parameter.getValue());
        }
      }
      out.writeEndArray();
    }

    private void writeParameter(String name, String in, FieldDescriptor field) throws IOException {
      out.writeStartObject();
      out.writeStringField("name", name);
      out.writeStringField("in", in);
      if (in.equals("path")) {
        out.writeBooleanField("required", true);
      }
      writeDescription(field.getFullName());
      out.writeObjectFieldStart("schema");
      writeType(field);
      out.writeEndObject();
      out.writeEndObject();
    }

    private void writeRequest(AdminMethod method, String comment) throws IOException {
      out.writeObjectFieldStart("requestBody");
      out.writeObjectFieldStart("content");
      out.writeObjectFieldStart("application/json");
      out.writeObjectFieldStart("schema");
      writeObject(method.otherFields());
      out.writeEndObject();
      writeExamples(comment.lines().map(EXAMPLE::matcher).filter(Matcher::matches).toList());
      out.writeEndObject();
      out.writeEndObject();
      out.writeEndObject();
    }

    private void writeExamples(List<Matcher> examples) throws IOException {
      if (examples.size() <= 1) {
        out.writeFieldName("example");
        out.writeRawValue(examples.isEmpty() ? "{}" : examples.getFirst().group(2));
        return;
      }
      out.writeObjectFieldStart("examples");
      for (Matcher example : examples) {
        out.writeObjectFieldStart(example.group(1));
        out.writeFieldName("value");
        out.writeRawValue(example.group(2));
        out.writeEndObject();
      }
      out.writeEndObject();
    }

    private void writeReference(Descriptor message) throws IOException {
      schemas.add(message);
      out.writeStartObject();
      out.writeStringField("$ref", "#/components/schemas/" + name(message));
      out.writeEndObject();
    }

    /** Returns a name that differs from those of the other calls. */
    private static String name(Descriptor message) {
      return "Admin." + message.getName();
    }

    private void writeSchemas() throws IOException {
      Set<Descriptor> written = new LinkedHashSet<>();
      // A written schema can refer to further ones.
      while (written.size() < schemas.size()) {
        for (Descriptor message : List.copyOf(schemas)) {
          if (written.add(message)) {
            out.writeObjectFieldStart(name(message));
            writeDescription(message.getFullName());
            writeObject(message.getFields());
            out.writeEndObject();
          }
        }
      }
    }

    private void writeObject(List<FieldDescriptor> fields) throws IOException {
      out.writeStringField("type", "object");
      if (fields.isEmpty()) {
        out.writeBooleanField("additionalProperties", false);
        return;
      }
      out.writeObjectFieldStart("properties");
      for (FieldDescriptor field : fields) {
        out.writeObjectFieldStart(field.getJsonName());
        writeDescription(field.getFullName());
        writeProperty(field);
        out.writeEndObject();
      }
      out.writeEndObject();
    }

    private void writeDescription(String name) throws IOException {
      String text = comments.of(name).replace('\n', ' ');
      if (!text.isEmpty()) {
        out.writeStringField("description", text);
      }
    }

    private void writeProperty(FieldDescriptor field) throws IOException {
      if (field.isMapField()) {
        out.writeStringField("type", "object");
        out.writeObjectFieldStart("additionalProperties");
        writeType(field.getMessageType().getFields().getLast());
        out.writeEndObject();
      } else {
        writeType(field);
      }
    }

    /** Writes the keywords for the type of a field into the current object. */
    private void writeType(FieldDescriptor field) throws IOException {
      if (field.isRepeated()) {
        out.writeStringField("type", "array");
        out.writeObjectFieldStart("items");
        writeElementType(field);
        out.writeEndObject();
      } else {
        writeElementType(field);
      }
    }

    private void writeElementType(FieldDescriptor field) throws IOException {
      switch (field.getJavaType()) {
        case INT, LONG -> {
          out.writeStringField("type", "integer");
          // Unsigned 32-bit integers do not fit into the format int32.
          out.writeStringField(
              "format", field.getType() == FieldDescriptor.Type.INT32 ? "int32" : "int64");
        }
        case FLOAT, DOUBLE -> out.writeStringField("type", "number");
        case BOOLEAN -> out.writeStringField("type", "boolean");
        case STRING -> out.writeStringField("type", "string");
        case BYTE_STRING -> {
          out.writeStringField("type", "string");
          out.writeStringField("contentEncoding", "base64");
        }
        case ENUM -> writeEnum(field.getEnumType());
        case MESSAGE -> {
          schemas.add(field.getMessageType());
          out.writeStringField("$ref", "#/components/schemas/" + name(field.getMessageType()));
        }
      }
    }

    private void writeEnum(EnumDescriptor type) throws IOException {
      out.writeArrayFieldStart("enum");
      for (EnumValueDescriptor value : type.getValues()) {
        out.writeString(value.getName());
      }
      out.writeEndArray();
    }
  }

  /** Writer of the value for a key. */
  @FunctionalInterface
  private interface ValueWriter {
    void write(String key) throws IOException;
  }

  /** Writer of further fields or elements. */
  @FunctionalInterface
  private interface Addition {
    void write() throws IOException;
  }
}
