package io.mailraft.ops.diagnose;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Screen of a terminal that is redrawn in place. The terminal gets its former content and settings
 * back when the screen is closed, also after Ctrl-C.
 */
final class TerminalScreen implements AutoCloseable {
  private static final Path TERMINAL = Path.of("/dev/tty");
  private static final int ROWS_DEFAULT = 24;
  private static final int COLUMNS_DEFAULT = 80;

  private static final String OPEN = "\033[?1049h\033[?25l";
  private static final String CLOSE = "\033[?25h\033[?1049l";
  private static final String HOME = "\033[H";
  private static final String CLEAR_LINE = "\033[K";
  private static final String CLEAR_BELOW = "\033[J";

  private final PrintWriter out;
  private final String settings;
  private final InputStream keys;
  private final Thread hook = new Thread(this::restore, "terminal");

  /**
   * @param waitSeconds time for which {@link #isEnded} waits for a key, 1 to 25
   * @throws IOException if there is no terminal
   */
  TerminalScreen(PrintWriter out, int waitSeconds) throws IOException {
    this.out = out;
    this.settings = stty("-g");
    this.keys = new FileInputStream(TERMINAL.toFile());
    Runtime.getRuntime().addShutdownHook(hook);
    stty("-icanon", "-echo", "min", "0", "time", String.valueOf(waitSeconds * 10));
    out.print(OPEN);
    out.flush();
  }

  private static String stty(String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of("stty"));
    command.addAll(List.of(arguments));
    Process process =
        new ProcessBuilder(command)
            .redirectInput(TERMINAL.toFile())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    try (InputStream output = process.getInputStream()) {
      String text = new String(output.readAllBytes(), StandardCharsets.US_ASCII).strip();
      if (!process.waitFor(1, TimeUnit.SECONDS) || process.exitValue() != 0) {
        throw new IOException("stty cannot read the settings of the terminal");
      }
      return text;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  /** Size of a terminal, in characters. */
  record Size(int rows, int columns) {}

  /** Returns the present size. */
  Size size() throws IOException {
    String[] numbers = stty("size").split(" ", -1);
    int rows = Integer.parseInt(numbers[0]);
    int columns = Integer.parseInt(numbers[1]);
    return new Size(rows == 0 ? ROWS_DEFAULT : rows, columns == 0 ? COLUMNS_DEFAULT : columns);
  }

  /** Replaces the content. Lines beyond the size are left out. */
  void draw(List<String> lines) throws IOException {
    Size size = size();
    StringBuilder screen = new StringBuilder(HOME);
    for (int i = 0; i < Math.min(lines.size(), size.rows()); i++) {
      String line = lines.get(i);
      screen
          .append(i == 0 ? "" : "\r\n")
          .append(line, 0, line.offsetByCodePoints(0, Math.min(points(line), size.columns())))
          .append(CLEAR_LINE);
    }
    out.print(screen.append(CLEAR_BELOW));
    out.flush();
  }

  private static int points(String line) {
    return line.codePointCount(0, line.length());
  }

  /** Waits for a key, and returns whether it is q. */
  boolean isEnded() throws IOException {
    int key = keys.read();
    return key == 'q' || key == 'Q';
  }

  private void restore() {
    out.print(CLOSE);
    out.flush();
    try {
      stty(settings);
    } catch (IOException e) {
      // The terminal was closed, so that nobody needs its settings.
    }
  }

  @Override
  public void close() throws IOException {
    Runtime.getRuntime().removeShutdownHook(hook);
    restore();
    keys.close();
  }
}
