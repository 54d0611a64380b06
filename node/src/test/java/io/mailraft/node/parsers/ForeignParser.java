package io.mailraft.node.parsers;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** An entry of {@link ForeignParsers}: how a parser is called, and which inputs strain it. */
final class ForeignParser {
  private static final int DEFAULT_BYTES_MAX = 32 << 10;

  /** Calls a parser. The result {@code Optional.empty()} or {@code false} is a refusal. */
  @FunctionalInterface
  interface Call<T> {
    Object parse(T input) throws Exception;
  }

  private final String name;
  private final Call<byte[]> call;
  private final List<String> classes = new ArrayList<>();
  private final List<Class<? extends Exception>> refusals = new ArrayList<>();
  private final List<Shape> shapes = new ArrayList<>();
  private String example = "";
  private int bytesMax = DEFAULT_BYTES_MAX;

  private ForeignParser(String name, Call<byte[]> call) {
    this.name = name;
    this.call = call;
  }

  static ForeignParser ofBytes(String name, Call<byte[]> call) {
    return new ForeignParser(name, call);
  }

  static ForeignParser ofText(String name, Call<String> call) {
    return new ForeignParser(name, input -> call.parse(new String(input, UTF_8)));
  }

  /** Names the classes that the call reaches, separated by spaces. */
  ForeignParser covers(String names) {
    classes.addAll(List.of(names.split(" ")));
    return this;
  }

  /** Declares an exception with which the parser refuses input, and which its callers handle. */
  ForeignParser refusesWith(Class<? extends Exception> refusal) {
    refusals.add(refusal);
    return this;
  }

  /** Sets the size of the largest input that is measured. */
  ForeignParser upTo(int bytes) {
    bytesMax = bytes;
    return this;
  }

  /** Sets an input that the parser accepts. */
  ForeignParser example(String input) {
    example = input;
    return this;
  }

  /**
   * Adds shapes that have a special character at the place … of a frame. The character is repeated
   * alone, between two letters, and in turn with a letter.
   */
  ForeignParser special(String characters, String... frames) {
    for (String frame : frames) {
      for (int character : characters.codePoints().toArray()) {
        String c = Character.toString(character);
        for (String filling : List.of("«" + c + "»", "a«" + c + "»a", "«a" + c + "»")) {
          shapes.add(new Shape(frame.replace("…", filling)));
        }
      }
    }
    return this;
  }

  /** Adds shapes that have one of the fillings at the place … of the frame. */
  ForeignParser within(String frame, String... fillings) {
    for (String filling : fillings) {
      shapes.add(new Shape(frame.replace("…", filling)));
    }
    return this;
  }

  /** Adds shapes, typically of deep nesting and of many tiny elements. */
  ForeignParser shapes(String... texts) {
    return within("…", texts);
  }

  String name() {
    return name;
  }

  List<String> classes() {
    return classes;
  }

  int bytesMax() {
    return bytesMax;
  }

  byte[] exampleBytes() {
    return example.getBytes(UTF_8);
  }

  List<Shape> allShapes() {
    return shapes;
  }

  /**
   * Calls the parser.
   *
   * @throws Exception if the parser fails in another way than by a declared refusal
   */
  boolean accepts(byte[] input) throws Exception {
    try {
      Object result = call.parse(input);
      return !Optional.empty().equals(result) && !Objects.equals(result, false);
    } catch (Exception e) {
      if (refusals.stream().anyMatch(refusal -> refusal.isInstance(e))) {
        return false;
      }
      throw e;
    }
  }

  @Override
  public String toString() {
    return name;
  }
}
