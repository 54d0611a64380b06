package io.mailraft.admin.audit;

import com.google.common.base.CaseFormat;
import com.google.common.base.Splitter;
import com.google.common.base.Strings;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.mailraft.runtime.text.AsciiCase;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** One state of an account, key, domain or other object, as the audit log shows it. */
final class ShownObject {
  private static final String MILLIS = "_millis";

  private final String kind;
  private final String id;
  private final String name;
  private final Map<String, FieldValue> fields = new LinkedHashMap<>();
  private final Map<String, FieldValue> defaults = new HashMap<>();

  ShownObject(String kind, String name) {
    this(kind, name, name);
  }

  /**
   * @param id what the states of one object have in common, if its name can change
   */
  ShownObject(String kind, String id, String name) {
    this.kind = kind;
    this.id = kind + " " + id;
    this.name = name;
  }

  /**
   * Adds the fields of a stored value. A field that neither list names is hidden, so a new one
   * cannot leak a secret.
   *
   * @param harmless names of the fields whose values are shown, separated by spaces
   * @param skipped names of the fields that are no settings, or that the caller adds itself
   */
  ShownObject with(Message value, String harmless, String skipped) {
    List<String> shown = Splitter.on(' ').splitToList(harmless);
    List<String> ignored = Splitter.on(' ').splitToList(skipped);
    Map<FieldDescriptor, Object> set = value.getAllFields();
    for (FieldDescriptor field : value.getDescriptorForType().getFields()) {
      if (ignored.contains(field.getName())) {
        continue;
      }
      boolean isShown = shown.contains(field.getName());
      Object content = value.getField(field);
      if (set.containsKey(field)) {
        fields.put(name(field), isShown ? shown(field, content) : FieldValue.hidden(content));
      }
      if (isShown && (content instanceof Boolean || content instanceof EnumValueDescriptor)) {
        defaults.put(name(field), shown(field, field.getDefaultValue()));
      }
    }
    return this;
  }

  /** Adds a field, unless its condition is false. */
  ShownObject with(String field, FieldValue value, boolean isSet) {
    if (isSet) {
      fields.put(field, value);
    }
    return this;
  }

  ShownObject with(String field, FieldValue value) {
    return with(field, value, true);
  }

  /** Names the value that applies while a field is not set. */
  ShownObject withDefault(String field, String value) {
    defaults.put(field, FieldValue.shown(value));
    return this;
  }

  /** Returns the name of a field as in JSON, without the unit of a time. */
  private static String name(FieldDescriptor field) {
    String name = field.getName();
    return CaseFormat.LOWER_UNDERSCORE.to(
        CaseFormat.LOWER_CAMEL,
        name.endsWith(MILLIS) ? name.substring(0, name.length() - MILLIS.length()) : name);
  }

  private static FieldValue shown(FieldDescriptor field, Object content) {
    List<?> values = content instanceof List<?> list ? list : List.of(content);
    return FieldValue.shown(values.stream().map(value -> text(field, value)).toList());
  }

  private static String text(FieldDescriptor field, Object value) {
    return switch (value) {
      case Long millis when field.getName().endsWith(MILLIS) ->
          Instant.ofEpochMilli(millis).toString();
      case EnumValueDescriptor constant -> {
        // Without the prefix that all constants have, like DOMAIN_.
        String prefix =
            constant.getType().getValues().stream()
                .map(EnumValueDescriptor::getName)
                .reduce(constant.getName(), Strings::commonPrefix);
        yield AsciiCase.lower(constant.getName().substring(prefix.lastIndexOf('_') + 1));
      }
      default -> value.toString();
    };
  }

  String kind() {
    return kind;
  }

  String id() {
    return id;
  }

  String name() {
    return name;
  }

  /** Returns the fields that are set. */
  Map<String, FieldValue> fields() {
    return fields;
  }

  /** Returns the value that applies to a field in a state of this object, like an earlier one. */
  FieldValue effective(String field, ShownObject state) {
    return state.fields.getOrDefault(field, defaults.getOrDefault(field, FieldValue.NONE));
  }
}
