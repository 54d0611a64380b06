package io.mailraft.ingress.http.v1;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.InputFormat;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * OpenAPI document of a node, for the validation of responses and examples.
 *
 * @param document the parsed document
 */
public record OpenApi(JsonNode document) {
  private static final SchemaRegistry SCHEMAS =
      SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12);

  /** Parses the document. */
  public static OpenApi parse(String text) throws JsonProcessingException {
    return new OpenApi(new ObjectMapper().readTree(text));
  }

  /** Returns all operations by method and path, such as {@code get /v1/messages}. */
  public Map<String, JsonNode> operations() {
    Map<String, JsonNode> operations = new TreeMap<>();
    document
        .get("paths")
        .properties()
        .forEach(path ->
            path.getValue()
                .properties()
                .forEach(operation ->
                    operations.put(
                        operation.getKey() + " " + path.getKey(), operation.getValue())));
    return operations;
  }

  /** Returns the operation for a method and path, such as {@code get /v1/messages}. */
  public JsonNode operation(String call) {
    return Optional.ofNullable(operations().get(call))
        .orElseThrow(() -> new AssertionError("the document does not describe " + call));
  }

  /** Checks a response against the schema for its path and status. */
  public HttpResponse<String> checked(String method, String path, HttpResponse<String> answer) {
    String call = method + " " + path.split("\\?", 2)[0];
    JsonNode response = operation(call).at("/responses/" + answer.statusCode());
    assertThat(response.isMissingNode()).as("%s: %s", call, answer).isFalse();
    String type = answer.headers().firstValue("content-type").orElse("").split(";", 2)[0];
    JsonNode content = resolved(response).path("content").path(type);
    assertThat(content.isMissingNode()).as("%s: %s %s", call, answer, type).isFalse();
    validate(call, content.get("schema"), answer.body());
    if (answer.statusCode() == 429 || answer.statusCode() == 503) {
      assertThat(answer.headers().firstValue("retry-after")).isPresent();
    }
    return answer;
  }

  /** Checks the body of a request to a webhook. */
  public void checkWebhook(String body) {
    validate(
        "webhook",
        document.at("/webhooks/events/post/requestBody/content/application~1json/schema"),
        body);
  }

  private JsonNode resolved(JsonNode node) {
    return node.has("$ref") ? document.at(node.get("$ref").asText().substring(1)) : node;
  }

  private void validate(String what, JsonNode schema, String json) {
    // The schema refers to the components of the document.
    ObjectNode complete = document.deepCopy();
    complete.putArray("allOf").add(schema);
    assertThat(
            SCHEMAS
                .getSchema(complete.toString(), InputFormat.JSON)
                .validate(json, InputFormat.JSON))
        .as("%s: %s", what, json)
        .isEmpty();
  }

  /**
   * Returns the object schemas without properties that do not declare {@code additionalProperties}.
   * Client generators make types of them that accept no value.
   */
  public List<JsonNode> closedObjects() {
    return document.at("/components/schemas").findParents("type").stream()
        .filter(schema -> schema.get("type").asText().equals("object"))
        .filter(schema -> !schema.has("properties") && !schema.has("additionalProperties"))
        .toList();
  }

  /** Checks all examples against their schemas. Returns their number. */
  public int checkExamples() {
    int examples = 0;
    for (Map.Entry<String, JsonNode> call : operations().entrySet()) {
      for (JsonNode parameter : call.getValue().path("parameters")) {
        examples += checkExamples(call.getKey(), resolved(parameter));
      }
      for (JsonNode media : call.getValue().path("requestBody").path("content")) {
        assertThat(media.has("example") || media.has("examples")).as(call.getKey()).isTrue();
        examples += checkExamples(call.getKey(), media);
      }
      for (JsonNode response : call.getValue().path("responses")) {
        for (JsonNode media : resolved(response).path("content")) {
          examples += checkExamples(call.getKey(), media);
        }
      }
    }
    return examples;
  }

  private int checkExamples(String call, JsonNode described) {
    int examples = 0;
    if (described.has("example")) {
      validate(call, described.get("schema"), described.get("example").toString());
      examples++;
    }
    for (JsonNode example : described.path("examples")) {
      validate(call, described.get("schema"), example.get("value").toString());
      examples++;
    }
    return examples;
  }
}
