package io.mailraft.http.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.google.common.base.Ascii;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import com.linecorp.armeria.common.grpc.GrpcJsonMarshaller;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.Status;
import io.mailraft.api.ProtoJson;
import io.mailraft.runtime.json.Json;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Reads the JSON requests of the admin API, and writes its responses with {@link ProtoJson}. */
public final class JsonMessages implements GrpcJsonMarshaller {
  /** Parser without limits of its own, because {@code JsonBodyLimit} has checked the body. */
  private static final JsonFactory JSON = new JsonFactory();

  /** Types whose values the library reads as decimal numbers. */
  private static final Set<JavaType> NUMBERS =
      Set.of(JavaType.INT, JavaType.LONG, JavaType.FLOAT, JavaType.DOUBLE, JavaType.ENUM);

  private static final int NUMBER_CHARS_MAX = 100;
  private static final int EXPONENT_CHARS_MAX = 3;

  public JsonMessages() {}

  @Override
  public <T> void serializeMessage(Marshaller<T> marshaller, T message, OutputStream out)
      throws IOException {
    try (JsonGenerator json = Json.generator(out)) {
      ProtoJson.write(json, (Message) message);
    }
  }

  @Override
  @SuppressWarnings("unchecked") // The prototype has the type of the marshaller.
  public <T> T deserializeMessage(Marshaller<T> marshaller, InputStream in) throws IOException {
    Message prototype =
        (Message)
            Objects.requireNonNull(((PrototypeMarshaller<T>) marshaller).getMessagePrototype());
    Message.Builder message = prototype.newBuilderForType();
    String body = new String(in.readAllBytes(), StandardCharsets.UTF_8);
    try (JsonParser json = JSON.createParser(body.toCharArray())) {
      json.nextToken();
      char[] text = body.toCharArray();
      prepareObject(json, prototype.getDescriptorForType(), text);
      JsonFormat.parser().merge(new String(text), message);
    } catch (JsonProcessingException e) {
      throw Status.INVALID_ARGUMENT
          .withDescription("invalid request: " + e.getOriginalMessage())
          .asRuntimeException();
    } catch (InvalidProtocolBufferException e) {
      throw Status.INVALID_ARGUMENT
          .withDescription("invalid request: " + e.getMessage() + validValues(prototype, e))
          .asRuntimeException();
    }
    return (T) message.build();
  }

  /**
   * Checks the numbers of the object at which the parser is (I13). The library computes with them
   * on the event loop, and needs minutes for a long number or a large exponent, also in quotes.
   *
   * @param text copy of the body, in which values of enums are changed to upper case
   */
  private static void prepareObject(JsonParser json, Descriptor type, char[] text)
      throws IOException {
    while (json.nextToken() == JsonToken.FIELD_NAME) {
      String name = json.currentName();
      Optional<FieldDescriptor> field =
          type.getOptions().getMapEntry()
              ? Optional.of(type.getFields().getLast())
              : type.getFields().stream()
                  .filter(each -> each.getJsonName().equals(name) || each.getName().equals(name))
                  .findFirst();
      json.nextToken();
      if (field.isPresent()) {
        prepareValue(json, field.get(), text);
      } else {
        json.skipChildren(); // The library refuses the name.
      }
    }
  }

  private static void prepareValue(JsonParser json, FieldDescriptor field, char[] text)
      throws IOException {
    JavaType type = field.getJavaType();
    if (json.hasToken(JsonToken.START_ARRAY)) {
      // The library takes an array of one element also for a single value.
      while (json.nextToken() != JsonToken.END_ARRAY) {
        prepareValue(json, field, text);
      }
    } else if (type == JavaType.MESSAGE && json.hasToken(JsonToken.START_OBJECT)) {
      prepareObject(json, field.getMessageType(), text);
    } else if (json.hasToken(JsonToken.START_OBJECT)) {
      json.skipChildren();
    } else if (NUMBERS.contains(type) && !isShortNumber(json.getText(), type)) {
      throw new JsonParseException(
          json,
          "%s: expected at most %d characters, and an exponent of at most %d"
              .formatted(field.getJsonName(), NUMBER_CHARS_MAX, EXPONENT_CHARS_MAX));
    } else if (type == JavaType.ENUM && json.hasToken(JsonToken.VALUE_STRING)) {
      // Commands and guides write "manage", and the library knows only "MANAGE".
      String given = json.getText();
      String name = Ascii.toUpperCase(given);
      int start = (int) json.currentTokenLocation().getCharOffset() + 1;
      if (field.getEnumType().findValueByName(name) != null
          && given.equals(String.valueOf(text, start, given.length()))) {
        name.getChars(0, name.length(), text, start);
      }
    }
  }

  private static boolean isShortNumber(String text, JavaType type) {
    int exponent = type == JavaType.ENUM ? -1 : Math.max(text.indexOf('e'), text.indexOf('E'));
    return text.length() <= NUMBER_CHARS_MAX
        && (exponent < 0 || text.length() - exponent - 1 <= EXPONENT_CHARS_MAX);
  }

  /** Returns the values of the enum that an error names. */
  private static String validValues(Message prototype, InvalidProtocolBufferException error) {
    return prototype.getDescriptorForType().getFields().stream()
        .filter(field -> field.getJavaType() == JavaType.ENUM)
        .map(FieldDescriptor::getEnumType)
        .filter(type -> String.valueOf(error.getMessage()).endsWith(" " + type.getFullName()))
        .findFirst()
        .map(type ->
            type.getValues().stream()
                .filter(value -> value.getNumber() != 0)
                .map(EnumValueDescriptor::getName)
                .collect(Collectors.joining(", ", "; valid values are ", "")))
        .orElse("");
  }
}
