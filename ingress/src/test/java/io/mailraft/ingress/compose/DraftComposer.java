package io.mailraft.ingress.compose;

import io.mailraft.http.json.JsonReader;
import io.mailraft.mail.address.AddressLimit;
import io.mailraft.mail.spool.Spool;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.runtime.memory.HeapBudget;
import io.mailraft.runtime.memory.HeapReservation;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** Composes messages from JSON, without a node. */
public final class DraftComposer {
  private static final long MAX_BYTES = 64 << 20;

  private final HeapReservation heap = new HeapBudget(1L << 40).share("test");
  private final Spool spool;

  public DraftComposer(Path directory) throws IOException {
    spool = new Spool(directory, 0, 1 << 20);
  }

  /** Function that uses a draft while its spool file is open. */
  @FunctionalInterface
  interface Use<T> {
    T of(MessageDraft draft) throws IOException;
  }

  <T> T with(String json, Use<T> use) throws IOException {
    return with(json.getBytes(StandardCharsets.UTF_8), use);
  }

  <T> T with(byte[] json, Use<T> use) throws IOException {
    try (SpoolFile file = spool.begin();
        JsonReader reader = new JsonReader(new ByteArrayInputStream(json), file, heap, MAX_BYTES)) {
      MessageDraft draft = MessageDraftReader.read(reader, AddressLimit.unreserved());
      draft.check();
      return use.of(draft);
    }
  }

  byte[] bytes(String json) throws IOException {
    return bytes(json.getBytes(StandardCharsets.UTF_8));
  }

  public byte[] bytes(byte[] json) throws IOException {
    return with(
        json,
        draft -> {
          ByteArrayOutputStream out = new ByteArrayOutputStream();
          if (draft.isRaw()) {
            return draft.rawContent().readAllBytes();
          }
          draft.writeTo(out);
          return out.toByteArray();
        });
  }

  /** Returns the message with LF instead of CRLF. */
  String text(String json) throws IOException {
    return new String(bytes(json), StandardCharsets.UTF_8).replace("\r\n", "\n");
  }

  MailEnvelope envelope(String json) throws IOException {
    return with(json, draft -> draft.envelope().orElseThrow());
  }
}
