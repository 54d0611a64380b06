package io.mailraft.ingress.http.ses;

import com.google.common.xml.XmlEscapers;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;

/** XML responses of version 1, in the Query protocol of AWS. */
final class QueryResponse {
  private static final String NAMESPACE = "http://ses.amazonaws.com/doc/2010-12-01/";

  private QueryResponse() {}

  /**
   * Returns the response to a successful call.
   *
   * @param action name of the call, such as {@code SendEmail}
   * @param result names and values of the elements of the result
   */
  static byte[] result(String action, Map<String, String> result) {
    String values =
        result.entrySet().stream()
            .map(entry -> text(entry.getKey(), entry.getValue()))
            .collect(Collectors.joining());
    return document(
        action + "Response",
        element(action + "Result", values) + element("ResponseMetadata", requestId()));
  }

  /**
   * Returns an error response.
   *
   * @param type {@code Sender} or {@code Receiver}: the side that has caused the error
   */
  static byte[] error(String type, String code, String message) {
    return document(
        "ErrorResponse",
        element("Error", text("Type", type) + text("Code", code) + text("Message", message))
            + requestId());
  }

  private static String requestId() {
    return text("RequestId", UUID.randomUUID().toString());
  }

  private static String text(String name, String value) {
    return element(name, XmlEscapers.xmlContentEscaper().escape(value));
  }

  private static String element(String name, String xml) {
    return "<" + name + ">" + xml + "</" + name + ">";
  }

  private static byte[] document(String root, String xml) {
    return ("<" + root + " xmlns=\"" + NAMESPACE + "\">" + xml + "</" + root + ">\n")
        .getBytes(StandardCharsets.UTF_8);
  }
}
