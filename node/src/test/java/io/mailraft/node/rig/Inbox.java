package io.mailraft.node.rig;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.demo.cluster.Await;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

/** Receiver for the mail of a {@link TestNode}. */
public final class Inbox implements Closeable {
  private final List<Received> messages = new CopyOnWriteArrayList<>();
  private final SmtpSink sink;
  private volatile SinkScript script;

  Inbox(SinkScript initial) throws IOException {
    script = initial;
    sink = SmtpSink.start(SmtpSink.Options.of(messages::add).withScript(point -> script.at(point)));
  }

  int port() {
    return sink.port();
  }

  /** Changes the replies, also in open sessions. */
  public void setScript(SinkScript next) {
    script = next;
  }

  /** Returns the accepted messages so far, in order. */
  public List<Received> messages() {
    return List.copyOf(messages);
  }

  /** Returns the content of the messages so far. */
  public List<String> texts() {
    return messages.stream().map(Inbox::text).toList();
  }

  /** Returns the content of the messages so far that contain a text. */
  public List<String> textsWith(String mark) {
    return texts().stream().filter(text -> text.contains(mark)).toList();
  }

  /** Waits for the first message that contains a text, for example its id. */
  public Received awaitWith(String mark) throws InterruptedException, TimeoutException {
    return await("a message with " + mark, message -> text(message).contains(mark));
  }

  /** Waits for the first message to a recipient. */
  public Received awaitTo(String recipient) throws InterruptedException, TimeoutException {
    return await("a message to " + recipient, message -> message.recipients().contains(recipient));
  }

  private Received await(String what, Predicate<Received> matches)
      throws InterruptedException, TimeoutException {
    Await.until(TestNode.TIMEOUT, what, () -> messages.stream().anyMatch(matches));
    return messages.stream().filter(matches).findFirst().orElseThrow();
  }

  /** Returns the content of a message, decoded as UTF-8. */
  public static String text(Received message) {
    return new String(message.content(), UTF_8);
  }

  @Override
  public void close() throws IOException {
    sink.close();
  }
}
