package io.mailraft.admin.http;

import com.linecorp.armeria.common.HttpData;
import io.grpc.protobuf.ProtoUtils;
import io.mailraft.api.admin.Selection;
import io.mailraft.http.json.JsonMessages;
import io.mailraft.runtime.memory.HeapBudget;
import java.io.ByteArrayInputStream;
import java.io.IOException;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class AdminJsonParsers {
  private AdminJsonParsers() {}

  public static Object request(byte[] json) throws IOException {
    new JsonBodyLimit(new HeapBudget(1L << 40).share("test")).accept(HttpData.wrap(json));
    return new JsonMessages()
        .deserializeMessage(
            ProtoUtils.marshaller(Selection.getDefaultInstance()), new ByteArrayInputStream(json));
  }
}
