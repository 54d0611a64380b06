package io.mailraft.delivery.reply;

import com.google.common.base.Splitter;
import io.mailraft.config.receiver.ReplyAction;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.config.value.DomainPattern;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * One version of the shipped rules. They are tried in this order: phrases of the receiver, phrases
 * of all receivers, enhanced code, reply code.
 */
final class ReplyRules {
  private record Receiver(List<DomainPattern> hosts, PhraseTable phrases) {}

  private static final String ANY_CLASS = "*";

  private final int version;
  private final Set<String> lists;
  private final List<Receiver> receivers;
  private final PhraseTable phrases;
  private final Map<String, ReplyMeaning> byStatus;
  private final Map<String, ReplyMeaning> byCode;

  private ReplyRules(
      int version,
      Set<String> lists,
      List<Receiver> receivers,
      PhraseTable phrases,
      Map<String, ReplyMeaning> byStatus,
      Map<String, ReplyMeaning> byCode) {
    this.version = version;
    this.lists = Set.copyOf(lists);
    this.receivers = List.copyOf(receivers);
    this.phrases = phrases;
    this.byStatus = Map.copyOf(byStatus);
    this.byCode = Map.copyOf(byCode);
  }

  int version() {
    return version;
  }

  /** Returns the domains of blocklists, whose names are words of a reply. */
  Set<String> lists() {
    return lists;
  }

  /**
   * Returns the rule for a refusal.
   *
   * @param mxHost in lower case; empty if unknown
   * @param text as {@link ReplyText} returns it
   */
  RuleMatch match(String mxHost, String text) {
    ReplyWords words = new ReplyWords(text);
    for (Receiver receiver : receivers) {
      if (receiver.hosts().stream().anyMatch(pattern -> pattern.matches(mxHost))) {
        Optional<PhraseTable.Entry> found = receiver.phrases().find(words);
        if (found.isPresent()) {
          return result(
              found.get().meaning(),
              Classification.Basis.TEXT,
              text(found.get(), words) + " of " + receiver.hosts().getFirst());
        }
      }
    }
    Optional<PhraseTable.Entry> found = phrases.find(words);
    if (found.isPresent()) {
      return result(found.get().meaning(), Classification.Basis.TEXT, text(found.get(), words));
    }
    return byCodes(words);
  }

  private static String text(PhraseTable.Entry found, ReplyWords reply) {
    return "phrase \"" + String.join(" ", found.phrase().textIn(reply.words())) + "\"";
  }

  private RuleMatch byCodes(ReplyWords words) {
    String status = words.status();
    if (!status.isEmpty()) {
      for (String key : List.of(status, ANY_CLASS + status.substring(1))) {
        ReplyMeaning meaning = byStatus.get(key);
        if (meaning != null) {
          return result(meaning, Classification.Basis.CODES, "enhanced code " + key);
        }
      }
    }
    for (int length = words.code().length(); length > 0; length--) {
      String key = words.code().substring(0, length);
      ReplyMeaning meaning = byCode.get(key);
      if (meaning != null) {
        return result(meaning, Classification.Basis.CODES, "code " + key);
      }
    }
    return result(ReplyMeaning.of(ReplyCategory.OTHER), Classification.Basis.CODES, "none");
  }

  private RuleMatch result(ReplyMeaning meaning, Classification.Basis basis, String rule) {
    return new RuleMatch(meaning, basis, rule + ", shipped rules version " + version);
  }

  /**
   * Parses a rules file.
   *
   * @throws IllegalArgumentException if a line is invalid; the message names it
   */
  static ReplyRules parse(int version, String text) {
    Parser parser = new Parser();
    int number = 0;
    for (String line : text.lines().toList()) {
      number++;
      try {
        parser.line(line.strip());
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException("line " + number + ": " + e.getMessage(), e);
      }
    }
    return parser.rules(version);
  }

  /** Parser of one file. */
  private static final class Parser {
    private record Heading(ReplyMeaning meaning, String codes) {}

    private static final String RECEIVER = "mx ";
    private static final Set<String> LIMITS = Set.of("recipients", "domains", "messages");

    private final Map<List<DomainPattern>, List<PhraseTable.Entry>> receivers =
        new LinkedHashMap<>();
    private final List<PhraseTable.Entry> phrases = new ArrayList<>();
    private final Map<String, ReplyMeaning> byStatus = new LinkedHashMap<>();
    private final Map<String, ReplyMeaning> byCode = new LinkedHashMap<>();
    private final Set<String> lists = new HashSet<>();
    private boolean inLists;
    private Optional<List<PhraseTable.Entry>> target = Optional.empty();
    private Optional<Map<String, ReplyMeaning>> codes = Optional.empty();

    private void line(String line) {
      if (line.isEmpty() || line.startsWith("#")) {
        return;
      }
      if (line.startsWith("[") && line.endsWith("]")) {
        section(line.substring(1, line.length() - 1).strip());
        return;
      }
      if (inLists) {
        lists.addAll(Splitter.on(' ').omitEmptyStrings().splitToList(line));
        return;
      }
      int colon = line.indexOf(':');
      if (colon < 0) {
        throw new IllegalArgumentException("no colon in \"" + line + "\"");
      }
      String left = line.substring(0, colon).strip();
      String right = line.substring(colon + 1).strip();
      if (codes.isPresent()) {
        codes.get().put(left, heading(right).meaning());
      } else {
        phrases(left, right);
      }
    }

    private void section(String name) {
      codes = Optional.empty();
      target = Optional.empty();
      inLists = false;
      if (name.startsWith(RECEIVER)) {
        List<DomainPattern> hosts =
            Splitter.on(' ')
                .omitEmptyStrings()
                .splitToList(name.substring(RECEIVER.length()))
                .stream()
                .map(DomainPattern::parse)
                .toList();
        target = Optional.of(receivers.computeIfAbsent(hosts, key -> new ArrayList<>()));
      } else {
        switch (name) {
          case "phrases" -> target = Optional.of(phrases);
          case "lists" -> inLists = true;
          case "status" -> codes = Optional.of(byStatus);
          case "code" -> codes = Optional.of(byCode);
          default -> throw new IllegalArgumentException("unknown section [" + name + "]");
        }
      }
    }

    /**
     * Parses a category with optional words: an action, a limit, and the beginning of the codes to
     * which the phrases apply.
     */
    private static Heading heading(String text) {
      List<String> words = Splitter.on(' ').omitEmptyStrings().splitToList(text);
      if (words.isEmpty()) {
        throw new IllegalArgumentException("no category");
      }
      Optional<ReplyAction> action = Optional.empty();
      HostLimit limit = HostLimit.NONE;
      String codes = "";
      for (String word : words.subList(1, words.size())) {
        if (Character.isDigit(word.charAt(0))) {
          codes = word;
        } else if (LIMITS.contains(word)) {
          limit = HostLimit.valueOf(word.toUpperCase(Locale.ROOT));
        } else {
          action = Optional.of(action(word));
        }
      }
      return new Heading(new ReplyMeaning(category(words.getFirst()), action, limit), codes);
    }

    private void phrases(String left, String right) {
      Heading heading = heading(left);
      for (String phrase : Splitter.on(';').splitToList(right)) {
        target
            .orElseThrow(() -> new IllegalArgumentException("no section before the first rule"))
            .add(new PhraseTable.Entry(Phrase.parse(phrase), heading.codes(), heading.meaning()));
      }
    }

    private static ReplyCategory category(String id) {
      return Arrays.stream(ReplyCategory.values())
          .filter(category -> category.id().equals(id))
          .findFirst()
          .orElseThrow(() -> new IllegalArgumentException("unknown category \"" + id + "\""));
    }

    private static ReplyAction action(String id) {
      return Arrays.stream(ReplyAction.values())
          .filter(action -> action.id().equals(id))
          .findFirst()
          .orElseThrow(() -> new IllegalArgumentException("unknown action \"" + id + "\""));
    }

    private ReplyRules rules(int version) {
      return new ReplyRules(
          version,
          lists,
          receivers.entrySet().stream()
              .map(entry -> new Receiver(entry.getKey(), new PhraseTable(entry.getValue())))
              .toList(),
          new PhraseTable(phrases),
          byStatus,
          byCode);
    }
  }
}
