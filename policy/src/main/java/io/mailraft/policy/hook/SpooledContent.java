package io.mailraft.policy.hook;

import io.mailraft.mail.spool.Spool;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.mail.spool.SpooledView;
import io.mailraft.plugin.Content;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Content of a message for one call of a hook. Only threads of the hook wait for the lock of this
 * object: it keeps a write of a thread that the hook has left behind out of a body that is already
 * in use.
 */
final class SpooledContent implements Content {
  private static final byte[] CRLF = {'\r', '\n'};

  private final Spool spool;
  private final SpoolFile original;
  private final SpooledView originalView;
  private final MessageView message;
  private final List<SpoolFile> written = new ArrayList<>();
  private SpoolFile body;
  private boolean ended;
  private final AtomicReference<State> state = new AtomicReference<>(State.RUNNING);

  private enum State {
    RUNNING,
    ENDED,
    ABANDONED
  }

  /**
   * @param message message of the same call
   * @throws IOException if the body cannot be read
   */
  SpooledContent(Spool spool, SpoolFile body, MessageView message) throws IOException {
    this.spool = spool;
    this.original = body;
    this.originalView = body.view();
    this.body = body;
    this.message = message;
  }

  private synchronized SpoolFile body() {
    return body;
  }

  @Override
  public long bodyBytes() {
    return body().size();
  }

  @Override
  public InputStream openBody() {
    SpoolFile from = body();
    return from == original ? originalView.open() : from.read(0, from.size());
  }

  @Override
  public InputStream openMessage() {
    return new SequenceInputStream(
        new ByteArrayInputStream(message.state().headers().bytes()), openBody());
  }

  @Override
  public synchronized OutputStream replaceBody() throws IOException {
    checkOpen(ended);
    SpoolFile file = spool.begin();
    written.add(file);
    return new Replacement(file);
  }

  private static void checkOpen(boolean closed) throws IOException {
    if (closed) {
      throw new IOException("the stream is closed, or the call of the hook has ended");
    }
  }

  /** Returns the new body; empty if the hook has not replaced the body. */
  synchronized Optional<SpoolFile> newBody() {
    return body == original ? Optional.empty() : Optional.of(body);
  }

  /** Ends the access of the hook. Called on its thread after the hook has returned. */
  void end() {
    synchronized (this) {
      ended = true;
      written.stream().filter(file -> file != body).forEach(SpoolFile::close);
    }
    if (!state.compareAndSet(State.RUNNING, State.ENDED)) {
      closeBody();
    }
  }

  /**
   * Releases a new body that nobody uses, now or when the hook returns. Called on the thread of the
   * client's session, which must not wait for the hook.
   */
  void abandon() {
    if (!state.compareAndSet(State.RUNNING, State.ABANDONED)) {
      closeBody();
    }
  }

  private void closeBody() {
    newBody().ifPresent(SpoolFile::close);
  }

  /** Stream for a new body. Converts all line ends to CRLF, and adds a missing one at the end. */
  private final class Replacement extends OutputStream {
    private final SpoolFile file;
    private int last = '\n';
    private boolean closed;

    Replacement(SpoolFile file) {
      this.file = file;
    }

    @Override
    public void write(int b) throws IOException {
      write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int count) throws IOException {
      Objects.checkFromIndexSize(offset, count, bytes.length);
      synchronized (SpooledContent.this) {
        checkOpen(closed || ended);
        int start = offset;
        for (int i = offset; i < offset + count; i++) {
          boolean bareLf = bytes[i] == '\n' && last != '\r';
          if (bareLf || (last == '\r' && bytes[i] != '\n')) {
            file.write(bytes, start, i - start);
            file.write(CRLF, bareLf ? 0 : 1, 1);
            start = i;
          }
          last = bytes[i];
        }
        file.write(bytes, start, offset + count - start);
      }
    }

    @Override
    public void close() throws IOException {
      synchronized (SpooledContent.this) {
        if (closed || ended) {
          return;
        }
        if (last != '\n') {
          file.write(CRLF, last == '\r' ? 1 : 0, last == '\r' ? 1 : 2);
        }
        closed = true;
        body = file;
      }
    }
  }
}
