package io.mailraft.api;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import com.google.protobuf.util.JsonFormat;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Lines of the delivery log, each a JSON object. */
public final class LogLines {
  private LogLines() {}

  /**
   * Returns the fields of a line.
   *
   * @throws IllegalArgumentException if it is no JSON object
   */
  public static Struct fields(String line) {
    Struct.Builder fields = Struct.newBuilder();
    try {
      JsonFormat.parser().merge(line, fields);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("a line of the delivery log is no JSON object", e);
    }
    return fields.build();
  }

  /** Returns a field with a string; empty if the line has none. */
  public static String text(Struct fields, String name) {
    return fields.getFieldsOrDefault(name, Value.getDefaultInstance()).getStringValue();
  }

  /** Returns lines by the time of their events, and each event once. */
  public static List<String> sorted(Collection<String> lines) {
    record Timed(Instant time, String line) {}
    Map<String, Timed> byId = new LinkedHashMap<>();
    for (String line : lines) {
      Struct fields = fields(line);
      byId.putIfAbsent(text(fields, "id"), new Timed(Instant.parse(text(fields, "time")), line));
    }
    return byId.values().stream()
        .sorted(Comparator.comparing(Timed::time))
        .map(Timed::line)
        .toList();
  }
}
