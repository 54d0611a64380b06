package io.mailraft.mail;

import io.mailraft.runtime.memory.HeapReservation;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Input of a client that is invalid, too large, or cannot be processed now. The message is for the
 * client and says what is valid.
 */
public final class InputException extends IOException {
  private static final long serialVersionUID = 1L;

  private static final int SHOWN_CHARS_MAX = 60;

  /** Reason of the rejection. The error response contains its code. */
  public enum Fault {
    /** The body is not valid JSON, or not a valid message. */
    INVALID_CONTENT("InvalidContent"),
    /** A field is invalid. The message names its JSON path. */
    INVALID_FIELD("InvalidField"),
    /** A part of the request path or of the query is invalid. */
    INVALID_PARAMETER("InvalidParameter"),
    /** The message has no recipient. */
    NO_RECIPIENTS("NoRecipients"),
    /** The message has more recipients than the listener allows. */
    TOO_MANY_RECIPIENTS("TooManyRecipients"),
    /** The message has passed through too many hosts. */
    MAIL_LOOP("MailLoop"),
    /** The input is larger than the listener allows. */
    TOO_LARGE("TooLarge"),
    /** There is no memory for the input at present. A retry can succeed. */
    BUSY("Busy");

    private final String code;

    Fault(String code) {
      this.code = code;
    }

    /** Returns the machine-readable error code. */
    public String code() {
      return code;
    }
  }

  private final Fault fault;
  private final String path;

  public InputException(Fault fault, String message) {
    this(fault, message, "");
  }

  private InputException(Fault fault, String message, String path) {
    super(message);
    this.fault = fault;
    this.path = path;
  }

  public InputException(Fault fault, String message, Throwable cause) {
    super(message, cause);
    this.fault = fault;
    this.path = "";
  }

  /**
   * Returns an exception for an invalid field.
   *
   * @param path JSON path of the field
   * @param problem description of the problem
   */
  public static InputException field(String path, String problem) {
    return new InputException(Fault.INVALID_FIELD, path + ": " + problem, path);
  }

  /**
   * Reserves heap for input.
   *
   * @param path part of the input, for the error message
   * @throws InputException if the heap is not available now, or the input exceeds its limit
   */
  public static void take(HeapReservation heap, long bytes, Supplier<String> path)
      throws InputException {
    switch (heap.take(bytes)) {
      case TAKEN -> {}
      case NOT_NOW ->
          throw new InputException(
              Fault.BUSY, "the memory for requests is in use; try again later");
      case NEVER -> throw tooLarge(path.get());
    }
  }

  /** Returns an exception for input that exceeds its limit at a path. */
  public static InputException tooLarge(String path) {
    return new InputException(
        Fault.TOO_LARGE,
        path + ": the memory limit of a request is exceeded here; send a smaller message");
  }

  public Fault fault() {
    return fault;
  }

  /** Returns the JSON path of the invalid field; empty if the error does not concern a field. */
  public Optional<String> path() {
    return path.isEmpty() ? Optional.empty() : Optional.of(path);
  }

  /**
   * Returns client input in quotes, shortened, and without characters that could manipulate a
   * terminal.
   */
  public static String quoted(String text) {
    StringBuilder shown = new StringBuilder("'");
    int end = Math.min(text.length(), SHOWN_CHARS_MAX);
    for (int i = 0; i < end; i++) {
      char c = text.charAt(i);
      boolean unpaired = Character.isSurrogate(c) && !isPaired(text, i);
      shown.append(c < ' ' || (c >= 0x7f && c < 0xa0) || unpaired ? '?' : c);
    }
    return shown.append(end < text.length() ? "...'" : "'").toString();
  }

  private static boolean isPaired(String text, int at) {
    return Character.isHighSurrogate(text.charAt(at))
        ? at + 1 < Math.min(text.length(), SHOWN_CHARS_MAX)
            && Character.isLowSurrogate(text.charAt(at + 1))
        : at > 0 && Character.isHighSurrogate(text.charAt(at - 1));
  }
}
