package io.mailraft.ops.migration;

import io.mailraft.ops.migration.ImportedSettings.Omission;
import io.mailraft.runtime.file.TextFiles;
import io.mailraft.runtime.text.AsciiCase;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Settings of Postfix: {@code main.cf} and {@code master.cf} (postconf(5), master(5)). A setting is
 * {@link #unconverted} until {@link #get} has returned it, which needs an entry in {@link
 * PostfixConversions}.
 */
final class PostfixSettings {
  private static final int FILE_BYTES_MAX = 64 << 20;
  private static final int SERVICE_COLUMNS = 8;
  private static final Pattern TIME = Pattern.compile("([0-9]{1,9})([smhdw]?)");

  /** Directory from which Postfix reads its files. */
  private static final String INSTALLED = "/etc/postfix";

  private final Path directory;
  private final ImportedSettings result;
  private final Map<String, Parameter> parameters = new LinkedHashMap<>();
  private final Map<String, Service> services = new LinkedHashMap<>();
  private final Set<String> handled = new HashSet<>();
  private final Set<String> referenced = new HashSet<>();
  private final Set<String> conversions = new HashSet<>();

  /**
   * Parameter as it is written, with references.
   *
   * @param setting its name; for an option {@code SERVICE/TYPE/NAME}, as in {@code postconf -P}
   * @param line file and line number
   */
  record Parameter(String name, String setting, String line, String text) {}

  /**
   * Service of master.cf.
   *
   * @param processes column maxproc
   * @param options parameters that the service overrides
   * @param arguments other arguments of the command
   */
  record Service(
      String name,
      String type,
      String processes,
      String command,
      Map<String, Parameter> options,
      List<String> arguments,
      int line) {}

  /** Value of a setting without references. Its methods note the values that they cannot use. */
  final class Value {
    private final Parameter source;
    private final String text;

    private Value(Parameter source, String text) {
      this.source = source;
      this.text = text;
    }

    String name() {
      return source.name();
    }

    String text() {
      return text;
    }

    boolean isEmpty() {
      return text.isEmpty();
    }

    /** Returns whether a file has the setting. */
    boolean isSet() {
      return source.line().contains(":");
    }

    boolean isOption() {
      return !source.setting().equals(source.name());
    }

    List<String> words() {
      return PostfixSettings.words(text);
    }

    /** Returns a part of this value, like a line of its table, to which omissions then refer. */
    Value part(String line, String partText) {
      return new Value(new Parameter(name(), source.setting(), line, partText), partText);
    }

    /** Returns file and line. */
    String line() {
      return source.line();
    }

    /** Notes that the result differs, but allows no mail that this setting prevents. */
    void differs(String reason) {
      omit(reason, false);
    }

    /** Notes that the result can allow mail that this setting prevents. */
    void blocks(String reason) {
      omit(reason, true);
    }

    void omit(String reason, boolean restricts) {
      result.omit(
          new Omission(source.setting(), line() + ": " + source.setting(), reason, restricts));
    }

    boolean isYes() {
      if (!text.equalsIgnoreCase("yes") && !text.equalsIgnoreCase("no")) {
        blocks("'" + text + "' is neither yes nor no");
      }
      return text.equalsIgnoreCase("yes");
    }

    /** Returns the value in lower case, if the list has a conversion for it. */
    Optional<String> word() {
      String word = AsciiCase.lower(text);
      if (converts(name() + "=" + word)) {
        return Optional.of(word);
      }
      blocks("the value '" + text + "' is not converted");
      return Optional.empty();
    }

    /** Returns a number from 1 to a maximum. */
    Optional<Long> number(long max) {
      return within(
          Optional.of(text).filter(_ -> text.matches("[0-9]{1,15}")).map(Long::valueOf), max);
    }

    /** Returns whether the value is 0, with or without a unit of time. */
    boolean isZero() {
      return text.matches("0+[smhdw]?");
    }

    /**
     * Returns a time from one second to a maximum.
     *
     * @param unit unit of a number without one: s, m, h, d or w
     */
    Optional<Long> seconds(String unit, long max) {
      Matcher time = TIME.matcher(text);
      if (!time.matches()) {
        return within(Optional.empty(), max);
      }
      long factor =
          switch (time.group(2).isEmpty() ? unit : time.group(2)) {
            case "m" -> 60;
            case "h" -> 3_600;
            case "d" -> 86_400;
            case "w" -> 604_800;
            default -> 1;
          };
      return within(Optional.of(Long.parseLong(time.group(1)) * factor), max);
    }

    private Optional<Long> within(Optional<Long> number, long max) {
      Optional<Long> valid = number.filter(each -> each >= 1 && each <= max);
      if (valid.isEmpty()) {
        omit(
            "'" + text + "' is not in the range of Mailraft, whose default applies",
            number.isEmpty());
      }
      return valid;
    }
  }

  /**
   * Reads the files of a directory.
   *
   * @throws IOException if a file cannot be read or is malformed; the message names it
   */
  PostfixSettings(Path directory, ImportedSettings result) throws IOException {
    this.directory = directory;
    this.result = result;
    for (Line line : lines(directory.resolve("main.cf"))) {
      Parameter parameter = parameter(line.text(), "", "main.cf:" + line.number());
      parameters.put(parameter.name(), parameter);
    }
    List<Line> master =
        List.of(
            new Line("smtp inet n - y - - smtpd", 1),
            new Line("smtp unix - - y - - smtp", 2),
            new Line("relay unix - - y - - smtp", 3));
    if (Files.exists(directory.resolve("master.cf"))) {
      master = lines(directory.resolve("master.cf"));
    } else {
      result.omit(
          new Omission(
              "master.cf",
              "master.cf",
              "the file is missing, so its options are unknown; the usual services are assumed",
              true));
    }
    for (Line line : master) {
      Service service = service(line);
      services.put(service.name() + "/" + service.type(), service);
    }
  }

  private static Parameter parameter(String text, String service, String line) throws IOException {
    String[] sides = text.split("=", 2);
    String name = sides[0].strip();
    if (sides.length < 2 || !name.matches("\\S+")) {
      throw new IOException(line + ": expected NAME = VALUE");
    }
    return new Parameter(name, service + name, line, sides[1].strip());
  }

  private static Service service(Line line) throws IOException {
    String place = "master.cf:" + line.number();
    List<String> words = split(line.text(), "");
    if (words.size() < SERVICE_COLUMNS) {
      throw new IOException(place + ": expected the eight columns of a service");
    }
    Map<String, Parameter> options = new LinkedHashMap<>();
    List<String> arguments = new ArrayList<>();
    for (int i = SERVICE_COLUMNS; i < words.size(); i++) {
      String word = words.get(i);
      if (word.startsWith("-o") && arguments.isEmpty()) {
        String text =
            word.equals("-o") && i + 1 < words.size() ? words.get(++i) : word.substring(2);
        Parameter option =
            parameter(withoutBraces(text), words.get(0) + "/" + words.get(1) + "/", place);
        options.put(option.name(), option);
      } else if (!word.matches("-v+")) {
        arguments.add(word);
      }
    }
    return new Service(
        words.get(0), words.get(1), words.get(6), words.get(7), options, arguments, line.number());
  }

  /**
   * Logical line of a file.
   *
   * @param text text with its continuation lines
   * @param number number of its first line, from 1
   */
  record Line(String text, int number) {}

  /**
   * Returns the logical lines of a file, without comments. A line that begins with white space
   * continues the line before.
   */
  static List<Line> lines(Path file) throws IOException {
    if (Files.size(file) > FILE_BYTES_MAX) {
      throw new IOException(file + " is larger than " + FILE_BYTES_MAX + " bytes");
    }
    // Postfix reads bytes, so comments can have any encoding.
    String text =
        TextFiles.withoutMark(new String(Files.readAllBytes(file), StandardCharsets.UTF_8));
    if (text.indexOf(0) >= 0) {
      throw new IOException(file + " has null bytes, like UTF-16; save it as UTF-8");
    }
    List<Line> lines = new ArrayList<>();
    int number = 0;
    for (String line : text.lines().toList()) {
      number++;
      if (line.isBlank() || line.stripLeading().startsWith("#")) {
        continue;
      }
      if (!Character.isWhitespace(line.charAt(0))) {
        lines.add(new Line(line.strip(), number));
      } else if (lines.isEmpty()) {
        throw new IOException(
            file + ":" + number + ": Postfix ignores a first line with white space; remove it");
      } else {
        Line before = lines.removeLast();
        lines.add(new Line(before.text() + ' ' + line.strip(), before.number()));
      }
    }
    return lines;
  }

  /** Returns the services of master.cf. Of equal names, the last one counts. */
  List<Service> services() {
    return List.copyOf(services.values());
  }

  /** Returns a service as a setting, to which omissions can refer. */
  Value setting(Service service) {
    String name = service.name() + "/" + service.type();
    return new Value(new Parameter(name, name, "master.cf:" + service.line(), ""), "");
  }

  /** Returns whether {@link PostfixConversions} has an entry, and notes its use. */
  boolean converts(String entry) {
    boolean isListed = PostfixConversions.ALL.contains(entry);
    if (isListed) {
      conversions.add(entry);
    }
    return isListed;
  }

  /** Returns the entries of {@link PostfixConversions} that were used. */
  Set<String> conversions() {
    return Set.copyOf(conversions);
  }

  /** Returns a parameter of main.cf or its default, which the caller must convert or note. */
  Value get(String name) {
    return converted(peek(name), name);
  }

  /** Like {@link #get(String)}, for the value that a service sees. */
  Value get(Service service, String name) {
    return converted(peek(service, name), name);
  }

  /**
   * Returns a limit of a transport, like {@code slow_destination_rate_delay}, or the general one.
   */
  Value limit(Service transport, String suffix) {
    Value general = get("default" + suffix);
    return parameters.containsKey(transport.name() + suffix)
        ? converted(peek(transport.name() + suffix), "TRANSPORT" + suffix)
        : general;
  }

  private Value converted(Value value, String entry) {
    if (value.isSet() && (converts("-o " + entry) || (!value.isOption() && converts(entry)))) {
      handled.add(value.source.setting());
    }
    return value;
  }

  /** Returns a parameter of main.cf or its default, and leaves it unconverted. */
  Value peek(String name) {
    return value(find(Map.of(), name), Map.of());
  }

  /** Like {@link #peek(String)}, for the value that a service sees. */
  Value peek(Service service, String name) {
    return value(find(service.options(), name), service.options());
  }

  /** Notes a setting that is not converted, for a reason that depends on other settings. */
  void omit(Value value, String reason, boolean restricts) {
    handled.add(value.source.setting());
    value.omit(reason, restricts);
  }

  private Parameter find(Map<String, Parameter> options, String name) {
    return Optional.ofNullable(options.get(name))
        .or(() -> Optional.ofNullable(parameters.get(name)))
        .orElseGet(() -> new Parameter(name, name, "default", byDefault(name).orElse("")));
  }

  private Value value(Parameter parameter, Map<String, Parameter> options) {
    try {
      return new Value(parameter, expand(parameter.text(), options));
    } catch (IllegalArgumentException e) {
      Value empty = new Value(parameter, "");
      omit(empty, "the value is unknown, because " + e.getMessage(), true);
      return empty;
    }
  }

  private String expand(String text, Map<String, Parameter> options) {
    return PostfixExpansion.expand(
            text,
            name -> {
              referenced.add(name);
              Parameter parameter = find(options, name);
              if (!parameter.line().contains(":")
                  && byDefault(name).isEmpty()
                  && PostfixDefaults.canBeParameter(name)) {
                throw new IllegalArgumentException("it needs the default of " + name);
              }
              return parameter.text();
            })
        .strip();
  }

  private Optional<String> byDefault(String name) {
    if (name.equals("myhostname")) {
      return Optional.of(PostfixDefaults.MACHINE);
    }
    if (name.equals("mydomain")) {
      // A host name that refers to the default of the domain has no defined value.
      Parameter host = parameters.get("myhostname");
      String text =
          host == null || host.text().contains("mydomain") || host.text().contains("myorigin")
              ? "host." + PostfixDefaults.MACHINE
              : expand(host.text(), Map.of());
      return Optional.of(
          text.contains(".") ? text.substring(text.indexOf('.') + 1) : "localdomain");
    }
    return Optional.ofNullable(PostfixDefaults.VALUES.get(name))
        .or(() -> Optional.of("").filter(_ -> name.matches(PostfixDefaults.LISTS)));
  }

  /** Returns the parameters of main.cf that are not converted, except for macros and defaults. */
  List<Value> unconverted() {
    return unconverted(parameters, Map.of());
  }

  /** Returns the options of a service that are not converted. */
  List<Value> unconverted(Service service) {
    return unconverted(service.options(), service.options());
  }

  private List<Value> unconverted(Map<String, Parameter> all, Map<String, Parameter> options) {
    List<Value> values = new ArrayList<>();
    for (Parameter parameter : all.values()) {
      if (!handled.contains(parameter.setting()) && !changesNothing(parameter, options)) {
        values.add(new Value(parameter, expandIfPossible(parameter.text(), options)));
      }
    }
    // Only now are all references known.
    values.removeIf(value ->
        referenced.contains(value.name()) && !PostfixDefaults.canBeParameter(value.name()));
    return values;
  }

  /** Returns whether a parameter repeats its default, and an option also the value of main.cf. */
  private boolean changesNothing(Parameter parameter, Map<String, Parameter> options) {
    String name = parameter.name();
    List<String> value = words(expandIfPossible(parameter.text(), options));
    Optional<String> usual =
        Optional.ofNullable(PostfixDefaults.VALUES.get(name))
            .or(() -> Optional.of("").filter(_ -> name.matches(PostfixDefaults.LISTS)));
    return Stream.concat(
                usual.stream(),
                Optional.ofNullable(parameters.get(name)).map(Parameter::text).stream())
            .allMatch(other -> words(expandIfPossible(other, options)).equals(value))
        && usual.isPresent();
  }

  private String expandIfPossible(String text, Map<String, Parameter> options) {
    try {
      return expand(text, options);
    } catch (IllegalArgumentException e) {
      return text; // The setting is not converted, and no default equals this text.
    }
  }

  /** Returns the words of a list. Commas or spaces separate them, except in braces. */
  static List<String> words(String list) {
    return split(list, ",");
  }

  private static List<String> split(String list, String separators) {
    List<String> words = new ArrayList<>();
    int start = 0;
    int open = 0;
    for (int i = 0; i <= list.length(); i++) {
      char next = i < list.length() ? list.charAt(i) : ' ';
      open += next == '{' ? 1 : next == '}' && open > 0 ? -1 : 0;
      boolean separates = Character.isWhitespace(next) || separators.indexOf(next) >= 0;
      if (i == list.length() || (open == 0 && separates)) {
        if (i > start) {
          words.add(list.substring(start, i));
        }
        start = i + 1;
      }
    }
    return words;
  }

  static String withoutBraces(String word) {
    return word.startsWith("{") && word.endsWith("}")
        ? word.substring(1, word.length() - 1).strip()
        : word;
  }

  /** Returns a port for its number or name. */
  static Optional<Integer> port(String text) {
    return text.matches("[0-9]{1,5}")
        ? Optional.of(Integer.valueOf(text))
        : Optional.ofNullable(
            Map.of("smtp", 25, "submission", 587, "submissions", 465, "smtps", 465).get(text));
  }

  /**
   * Returns the place of a file. The directory can be a copy of {@code /etc/postfix} from another
   * machine.
   */
  Path file(String name) {
    Path named = Path.of(name);
    return named.startsWith(INSTALLED)
        ? directory.resolve(Path.of(INSTALLED).relativize(named))
        : directory.resolve(named);
  }
}
