package io.mailraft.ingress.http.ses;

import com.fasterxml.jackson.core.JsonToken;
import com.google.common.base.Splitter;
import io.mailraft.http.json.JsonReader;
import io.mailraft.ingress.compose.content.FieldValue;
import io.mailraft.ingress.http.form.FormField;
import io.mailraft.mail.InputException;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.runtime.text.TextForm;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The values of a request by their paths, such as {@code Destination.ToAddresses[0]}. Both versions
 * of the API have this form. Fields that do not change the mail are dropped. The caller takes the
 * values that it knows. Any value that remains is an error, because the mail would lack its effect.
 */
final class SesRequest {
  private static final Set<String> IGNORED =
      Set.of(
          // Parameters of the protocol. The Ruby gem aws-ses also sends those of older signatures.
          "Version",
          "AWSAccessKeyId",
          "SignatureMethod",
          "SignatureVersion",
          "Timestamp",
          // Resources of AWS for its access control and routing. The rights of the key apply here.
          "SourceArn",
          "FromArn",
          "ReturnPathArn",
          "FromEmailAddressIdentityArn",
          "FeedbackForwardingEmailAddressIdentityArn",
          "EndpointId",
          "TenantName",
          // The recipient reads the same mail without tracking.
          "ConfigurationOverrides.Tracking.OpenTrackingEnabled",
          "ConfigurationOverrides.Tracking.ClickTrackingEnabled");

  private static final TextForm INDEX = TextForm.digits(6);

  /** Heap for each value, in addition to the characters of its path. */
  private static final int VALUE_BYTES = 160;

  private final NavigableMap<String, FieldValue> values = new TreeMap<>();
  private final HeapReservation heap;

  /** Paths that differ between the calls that send. An empty path matches no field. */
  record Names(
      String from,
      String returnPath,
      String tags,
      String content,
      String raw,
      String rawDestinations) {
    static final Names SEND_EMAIL = new Names("Source", "ReturnPath", "Tags", "Message", "", "");
    static final Names SEND_RAW_EMAIL =
        new Names("Source", "", "Tags", "RawMessage", "RawMessage.Data", "Destinations");
    static final Names V2 =
        new Names(
            "FromEmailAddress",
            "FeedbackForwardingEmailAddress",
            "EmailTags",
            "Content.Simple",
            "Content.Raw.Data",
            "");
  }

  private SesRequest(HeapReservation heap) {
    this.heap = heap;
  }

  /** Reads a request of version 1, in which the first item of a list is {@code NAME.member.1}. */
  static SesRequest ofForm(List<FormField> form, HeapReservation heap) throws IOException {
    SesRequest request = new SesRequest(heap);
    for (FormField field : form) {
      StringBuilder path = new StringBuilder();
      boolean isIndex = false;
      for (String word : Splitter.on('.').split(field.name())) {
        if (isIndex && INDEX.matches(word)) {
          path.append('[').append(Integer.parseInt(word) - 1).append(']');
        } else if (!word.equals("member")) {
          path.append(path.isEmpty() ? "" : ".").append(word);
        }
        isIndex = word.equals("member");
      }
      request.put(path.toString(), field.text());
    }
    return request;
  }

  /** Reads a request of version 2. */
  static SesRequest ofJson(JsonReader reader, HeapReservation heap) throws IOException {
    if (reader.next() != JsonToken.START_OBJECT) {
      throw reader.invalid("must be a JSON object");
    }
    SesRequest request = new SesRequest(heap);
    for (int depth = 1; depth > 0; ) {
      JsonToken token = reader.next();
      if (token.isStructStart()) {
        depth++;
      } else if (token.isStructEnd()) {
        depth--;
      } else if (token != JsonToken.FIELD_NAME && token != JsonToken.VALUE_NULL) {
        request.put(reader.path(), FieldValue.of(reader.text()));
      }
    }
    reader.end();
    return request;
  }

  /** Stores a value. Clients send an empty text for an empty list, and for a missing value. */
  private void put(String path, FieldValue value) throws IOException {
    if (path.isEmpty()) {
      throw new InputException(InputException.Fault.INVALID_CONTENT, "a field has no name");
    }
    if (IGNORED.contains(path) || value.isEmpty()) {
      return;
    }
    InputException.take(heap, VALUE_BYTES + 4L * path.length(), value::path);
    if (values.put(path, value) != null) {
      throw value.invalid("must occur only once");
    }
  }

  /** Removes and returns a value; empty if the request does not have it. */
  Optional<FieldValue> take(String path) {
    return Optional.ofNullable(values.remove(path));
  }

  /** Removes and returns the values of a list. */
  List<FieldValue> takeAll(String list) {
    return items(list).stream().flatMap(item -> take(item).stream()).toList();
  }

  /** Returns the paths of the items of a list, in their order. */
  List<String> items(String list) {
    Map<Integer, String> items = new TreeMap<>();
    String start = list + "[";
    for (String path : values.subMap(start, start + Character.MAX_VALUE).keySet()) {
      String index =
          path.substring(
              start.length(), Math.max(start.length(), path.indexOf(']', start.length())));
      if (!list.isEmpty() && INDEX.matches(index)) {
        items.put(Integer.valueOf(index), start + index + "]");
      }
    }
    return new ArrayList<>(items.values());
  }

  /** Returns whether there is a value within a structure. */
  boolean has(String structure) {
    return !values.subMap(structure + ".", structure + "." + Character.MAX_VALUE).isEmpty();
  }

  /**
   * Checks that no value remains.
   *
   * @throws InputException with the name of a value that was not taken
   */
  void checkAllTaken() throws InputException {
    if (values.isEmpty()) {
      return;
    }
    FieldValue first = values.firstEntry().getValue();
    if (first.path().startsWith("ListManagementOptions")) {
      throw first.invalid(
          "is not supported, because Mailraft has no contact lists; name the list in the header"
              + " X-Mailraft-Unsubscribe-List");
    }
    throw first.invalid(
        first.path().contains("Template")
            ? "templates are not supported; send the content itself"
            : "is not supported in this request");
  }
}
