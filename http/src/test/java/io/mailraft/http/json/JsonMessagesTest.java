package io.mailraft.http.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Message;
import io.grpc.protobuf.ProtoUtils;
import io.mailraft.api.admin.AddSuppressionsRequest;
import io.mailraft.api.admin.ListDeliveriesRequest;
import io.mailraft.api.admin.NodeStatus;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class JsonMessagesTest {
  private static final String DIGITS = "9".repeat(1_000);

  private static <T extends Message> T read(T prototype, String json) throws IOException {
    return new JsonMessages()
        .deserializeMessage(
            ProtoUtils.marshaller(prototype),
            new ByteArrayInputStream(json.replace('\'', '"').getBytes(UTF_8)));
  }

  private static void assertRefused(Message prototype, String json) {
    assertThatThrownBy(() -> read(prototype, json)).hasMessageContaining("at most 100 characters");
  }

  @Test
  void i13_long_numbers_are_refused_before_they_are_converted() {
    for (String number : List.of("'" + DIGITS + "'", "['" + DIGITS + "']", "'1e-9999'")) {
      assertRefused(ListDeliveriesRequest.getDefaultInstance(), "{'limit':" + number + "}");
      assertRefused(
          AddSuppressionsRequest.getDefaultInstance(),
          "{'entries':[{'address':'a'},{'until_millis':" + number + "}]}");
    }
    assertRefused(NodeStatus.getDefaultInstance(), "{'member':'" + DIGITS + "'}");
  }

  @Test
  void texts_of_digits_and_usual_numbers_are_read() throws IOException {
    ListDeliveriesRequest request =
        read(
            ListDeliveriesRequest.getDefaultInstance(),
            "{'selection':{'tags':['" + DIGITS + "']},'cursor':null,'limit':1e2}");
    assertThat(request.getSelection().getTagsList()).containsExactly(DIGITS);
    assertThat(request.getLimit()).isEqualTo(100);
  }
}
