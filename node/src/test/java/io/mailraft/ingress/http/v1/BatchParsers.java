package io.mailraft.ingress.http.v1;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mailraft.config.ConfigLoader;
import io.mailraft.config.ConfigSources;
import io.mailraft.config.node.HttpConfig;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.http.json.JsonReader;
import io.mailraft.ingress.compose.MessageDraftReader;
import io.mailraft.ingress.http.submission.ApiClient;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.smtp.SmtpParsers;
import io.mailraft.ingress.submission.SenderRights;
import io.mailraft.mail.InputException;
import io.mailraft.mail.address.AddressLimit;
import io.mailraft.mail.spool.Spool;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.node.parsers.ScratchDirectory;
import io.mailraft.runtime.memory.HeapBudget;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class BatchParsers {

  private static final Path DIRECTORY = ScratchDirectory.create();
  private static final Map<String, Object> DATA =
      Map.of("a", Map.of("a", "<b>"), "list", List.of("x", "y"));

  private static final HttpSubmissionContext CONTEXT =
      new HttpSubmissionContext(
          SmtpParsers.submissionContext(), defaultSettings(), "mx.example", Optional::empty);

  private BatchParsers() {}

  public static Object batch(byte[] json) throws IOException {
    return BatchReader.read(new ByteArrayInputStream(json));
  }

  public static Object template(String text) throws InputException {
    return new MergeTemplate("html", text, true, new TemplateBudget()).merge(DATA);
  }

  /** Merges an item of a batch that is its own template. */
  public static boolean merge(byte[] json) throws IOException {
    try (SpoolFile file = new Spool(DIRECTORY, 0, 1 << 20).begin();
        JsonReader reader = reader(json, file)) {
      reader.fingerprint();
      reader.next();
      if (!(reader.tree(1 << 20) instanceof ObjectNode item)) {
        return false;
      }
      TemplateMerger.merge(item, item, OutputStream.nullOutputStream());
      return true;
    }
  }

  /** Reads a message with the options of a dialect of the API. */
  public static Object options(byte[] json, Function<JsonReader, ApiFieldReader> dialect)
      throws IOException {
    try (SpoolFile file = new Spool(DIRECTORY, 0, 1 << 20).begin();
        JsonReader reader = reader(json, file)) {
      ApiFieldReader options = dialect.apply(reader);
      MessageDraftReader.read(
          reader, AddressLimit.of(1, new HeapBudget(1L << 40).share("test")), options);
      return options.options(Optional.empty());
    }
  }

  public static Object options(byte[] json) throws IOException {
    return options(
        json,
        reader ->
            new SubmissionOptionsReader(
                reader,
                CONTEXT,
                new ApiClient(
                    "", InetAddress.getLoopbackAddress(), true, "", SenderRights.UNLIMITED),
                () -> Set.of("default")));
  }

  private static JsonReader reader(byte[] json, SpoolFile file) throws IOException {
    return new JsonReader(
        new ByteArrayInputStream(json), file, new HeapBudget(1L << 40).share("test"), 64 << 20);
  }

  private static HttpConfig defaultSettings() {
    try {
      return ConfigLoader.load(ConfigSources.of(Optional.empty())).config().http();
    } catch (ConfigException e) {
      throw new AssertionError(e);
    }
  }
}
