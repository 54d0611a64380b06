package io.mailraft.config.hook;

import com.google.re2j.Pattern;
import io.mailraft.config.hook.HookLimits.OnError;
import io.mailraft.config.hook.HttpHookConfig.Event;
import io.mailraft.config.hook.HttpHookConfig.Format;
import io.mailraft.config.value.EnumNames;
import io.mailraft.config.value.HttpUrls;
import io.mailraft.config.yaml.YamlSection;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;

/** Reader of the section {@code hooks}. */
public final class HookReader {
  static final Duration TIMEOUT = Duration.ofSeconds(5);
  static final int CALLS_MAX = 16;

  private static final int HOOKS_MAX = 50;

  /** Letters, because the name is part of file names, thread names and metrics. */
  private static final Pattern NAME = Pattern.compile("[a-z0-9][a-z0-9-]{0,39}");

  private static final URI NO_URL = URI.create("http://invalid/");

  private HookReader() {}

  /**
   * Reads the section {@code hooks}.
   *
   * @param zones names of the zones of the document
   */
  public static HookSettings read(YamlSection section, Set<String> zones) {
    HookSettings settings =
        new HookSettings(
            hooks(section.section("plugins"), HookReader::plugin),
            hooks(section.section("scripts"), HookReader::script),
            hooks(section.section("http"), HookReader::http),
            ContentCheckReader.read(section.section("checks"), zones));
    section.end();
    return settings;
  }

  private static <T> List<T> hooks(YamlSection section, BiFunction<String, YamlSection, T> reader) {
    List<String> names = section.keys();
    if (names.size() > HOOKS_MAX) {
      section.refuse(names.get(HOOKS_MAX), "more than " + HOOKS_MAX + " entries");
    }
    List<T> hooks = new ArrayList<>();
    for (String name : names) {
      if (!NAME.matcher(name).matches()) {
        section.refuse(name, "the name has 1 to 40 characters (a-z, 0-9, -)");
      }
      YamlSection entry = section.section(name);
      hooks.add(reader.apply(name, entry));
      entry.end();
    }
    return hooks;
  }

  private static PluginConfig plugin(String name, YamlSection section) {
    return new PluginConfig(
        name, section.tree("settings"), limits(section, HookLimits.TIMEOUT_MAX));
  }

  private static ScriptConfig script(String name, YamlSection section) {
    if (section.isMappingOrAbsent() && !section.has("code")) {
      section.refuse("code", "missing; give functions in JavaScript");
    }
    return new ScriptConfig(
        name,
        section.value("code", text -> text).orElse(""),
        section.word("onError", OnError.DEFER, OnError.class));
  }

  private static HttpHookConfig http(String name, YamlSection section) {
    Format format = section.word("format", Format.JSON, Format.class);
    List<Event> events =
        section.list(
            "events", List.of(), Event.values().length, text -> EnumNames.parse(Event.class, text));
    section.addWords(
        "events",
        Arrays.stream(Event.values()).map(EnumNames::of).toList(),
        events.stream().map(EnumNames::of).toList());
    if (section.isMappingOrAbsent() && section.isValid("events")) {
      if (events.isEmpty()) {
        section.refuse("events", "missing; name the events, like [sender, recipient]");
      } else if (format == Format.ZONEMTA
          && !List.of(Event.AUTH, Event.SENDER).containsAll(events)) {
        section.refuse("events", "format: zonemta has only auth and sender");
      }
    }
    if (section.isMappingOrAbsent() && !section.has("url")) {
      section.refuse("url", "missing; give the URL of the application");
    }
    return new HttpHookConfig(
        name,
        section
            .value("url", text -> HttpUrls.parse(text, "https://example.com/mail-policy"))
            .orElse(NO_URL),
        format,
        events,
        limits(section, HookLimits.HTTP_TIMEOUT_MAX),
        SecretHeaders.read(
            section,
            format == Format.ZONEMTA && events.contains(Event.AUTH)
                ? SecretHeaders.OF_LOGINS
                : Set.of()));
  }

  private static HookLimits limits(YamlSection section, Duration timeoutMax) {
    return new HookLimits(
        section.duration("timeout", TIMEOUT, Duration.ofMillis(10), timeoutMax),
        section.integer("maxCalls", CALLS_MAX, 1, 1_000),
        section.word("onError", OnError.DEFER, OnError.class));
  }
}
