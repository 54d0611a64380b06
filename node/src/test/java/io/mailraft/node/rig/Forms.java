package io.mailraft.node.rig;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.UUID;

/** Form for the APIs of Mailgun and Amazon SES. */
public final class Forms {
  private record Part(String name, String headers, ByteString value) {}

  private final List<Part> parts = new ArrayList<>();

  /** Returns a form with names and values in turn. */
  public static Forms of(String... fields) {
    return new Forms().with(fields);
  }

  /** Adds names and values in turn. */
  public Forms with(String... fields) {
    for (int i = 0; i < fields.length; i += 2) {
      parts.add(new Part(fields[i], "", ByteString.copyFromUtf8(fields[i + 1])));
    }
    return this;
  }

  public Forms file(String name, String filename, String type, byte[] content) {
    parts.add(
        new Part(
            name,
            "; filename=\"%s\"\r\nContent-Type: %s".formatted(filename, type),
            ByteString.copyFrom(content)));
    return this;
  }

  public String urlEncoded() {
    StringJoiner body = new StringJoiner("&");
    for (Part part : parts) {
      body.add(encode(part.name()) + "=" + encode(part.value().toStringUtf8()));
    }
    return body.toString();
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }

  /** Sends the form URL-encoded. */
  public HttpResponse<String> postEncoded(HttpCaller http, String path, String... headers) {
    HttpRequest.Builder request =
        http.request(path).header("Content-Type", "application/x-www-form-urlencoded");
    if (headers.length > 0) {
      request.headers(headers);
    }
    return http.send(request.POST(HttpRequest.BodyPublishers.ofString(urlEncoded())).build());
  }

  /** Sends the form as multipart, each time with another boundary. */
  public HttpResponse<String> post(HttpCaller http, String path) {
    String boundary = UUID.randomUUID().toString();
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    for (Part part : parts) {
      body.writeBytes(
          "--%s\r\nContent-Disposition: form-data; name=\"%s\"%s\r\n\r\n"
              .formatted(boundary, part.name(), part.headers())
              .getBytes(StandardCharsets.UTF_8));
      body.writeBytes(part.value().toByteArray());
      body.writeBytes(new byte[] {'\r', '\n'});
    }
    body.writeBytes(("--" + boundary + "--\r\n").getBytes(StandardCharsets.UTF_8));
    return http.send(
        http.request(path)
            .header("Content-Type", "multipart/form-data; boundary=" + boundary)
            .POST(HttpRequest.BodyPublishers.ofByteArray(body.toByteArray()))
            .build());
  }
}
