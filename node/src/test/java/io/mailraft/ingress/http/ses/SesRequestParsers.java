package io.mailraft.ingress.http.ses;

import com.linecorp.armeria.common.MediaType;
import io.mailraft.http.json.JsonReader;
import io.mailraft.ingress.http.form.FormReader;
import io.mailraft.mail.spool.Spool;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.node.parsers.ScratchDirectory;
import io.mailraft.runtime.memory.HeapBudget;
import io.mailraft.runtime.memory.HeapReservation;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;

/** Calls the parsers of requests for the list in {@code ForeignParsers}. */
public final class SesRequestParsers {
  private static final Path DIRECTORY = ScratchDirectory.create();

  private SesRequestParsers() {}

  public static Object form(byte[] body) throws IOException {
    HeapReservation heap = new HeapBudget(1L << 40).share("test");
    try (SpoolFile file = new Spool(DIRECTORY, 0, 1 << 20).begin()) {
      return SesRequest.ofForm(
              FormReader.read(
                  MediaType.FORM_DATA, new ByteArrayInputStream(body), file, heap, 64 << 20),
              heap)
          .takeAll("a");
    }
  }

  public static Object json(byte[] body) throws IOException {
    HeapReservation heap = new HeapBudget(1L << 40).share("test");
    try (SpoolFile file = new Spool(DIRECTORY, 0, 1 << 20).begin();
        JsonReader reader = new JsonReader(new ByteArrayInputStream(body), file, heap, 64 << 20)) {
      return SesRequest.ofJson(reader, heap).takeAll("a");
    }
  }
}
