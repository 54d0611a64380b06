package io.mailraft.config.document;

import com.google.common.collect.Sets;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.yaml.YamlEditor;
import io.mailraft.config.yaml.YamlPatch;
import io.mailraft.config.yaml.YamlPatch.Removal;
import io.mailraft.config.yaml.YamlWriter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Edits of keys of the cluster document in the settings of a node that the document lacks. This is
 * a three-way merge, so changes of the document alone do not count, and the patch keeps them.
 *
 * @param baseline the keys of the settings without these edits, as YAML; an edit becomes part of it
 *     when the document agrees
 * @param keys paths of the edited keys; empty if the document lacks nothing
 * @param patch text of a {@link YamlPatch} that brings the edits into the document; empty if the
 *     result would be invalid, or if the text is too long or too secret for a command line
 */
public record UnappliedEdits(String baseline, List<String> keys, Optional<String> patch) {
  private static final String NAME = "cluster document";
  private static final int PATCH_KEYS_MAX = 50;
  private static final int PATCH_CHARS_MAX = 4000;

  /** Sections whose keys are names that the operator chooses, like {@code zones}. */
  private static final Set<String> NAMED =
      ClusterDocumentYaml.keys().stream()
          .filter(key -> key.endsWith(".*"))
          .map(key -> key.substring(0, key.length() - ".*".length()))
          .collect(Collectors.toSet());

  /** Result for one key. Null stands for an absent key, and for no change of the document. */
  private record Merge(@Nullable Object baseline, @Nullable Object change) {}

  /**
   * Compares three YAML texts.
   *
   * @param baseline result of the previous comparison
   * @param settings the keys of the cluster document in the settings of the node
   * @throws ConfigException if a text is not YAML
   */
  public static UnappliedEdits of(String baseline, String settings, String document)
      throws ConfigException {
    UnappliedEdits none = new UnappliedEdits(settings, List.of(), Optional.empty());
    if (settings.equals(baseline) || settings.equals(document)) {
      return none;
    }
    Merge merge = sections("", values(baseline), values(settings), values(document));
    if (!(merge.change() instanceof Map<?, ?> changes)) {
      return none;
    }
    YamlPatch patch = new YamlPatch(changes);
    List<String> keys = patch.keys();
    Optional<ClusterDocumentSettings> result =
        keys.size() > PATCH_KEYS_MAX ? Optional.empty() : patched(document, patch);
    // For example, the edit writes a default out, or 60m instead of 1h.
    if (result.isPresent() && result.equals(patched(document, new YamlPatch(Map.of())))) {
      return none;
    }
    return new UnappliedEdits(
        YamlWriter.write(section(merge.baseline())),
        keys,
        result
            .map(_ -> patch.text())
            .filter(text -> text.length() <= PATCH_CHARS_MAX && !HiddenCredentials.areIn(text)));
  }

  /** Returns the settings of a changed document; empty if it is invalid. */
  private static Optional<ClusterDocumentSettings> patched(String document, YamlPatch patch) {
    try {
      return Optional.of(
          ClusterDocumentYaml.parse(patch.applyTo(YamlEditor.of(document, NAME)).text(), NAME));
    } catch (ConfigException e) {
      return Optional.empty(); // "config edit" then shows the operator the conflict.
    }
  }

  private static Map<?, ?> values(String yaml) throws ConfigException {
    return section(YamlEditor.of(yaml, NAME).get(List.of()).orElse(null));
  }

  private static Map<?, ?> section(@Nullable Object value) {
    return value instanceof Map<?, ?> entries ? entries : Map.of();
  }

  private static Merge sections(String pattern, Map<?, ?> base, Map<?, ?> own, Map<?, ?> current) {
    Map<Object, Object> baseline = new LinkedHashMap<>();
    Map<Object, Object> changes = new LinkedHashMap<>();
    boolean hasNames = NAMED.contains(pattern);
    for (Object key : Sets.<Object>union(own.keySet(), base.keySet())) {
      Merge merge =
          key(
              (pattern.isEmpty() ? "" : pattern + ".") + (hasNames ? "*" : key),
              hasNames && !key.equals("default"),
              base.get(key),
              own.get(key),
              current.get(key));
      baseline.compute(key, (_, _) -> merge.baseline());
      changes.compute(key, (_, _) -> merge.change());
    }
    return new Merge(baseline, changes.isEmpty() ? null : changes);
  }

  /**
   * @param isEntry whether the key is the name of something that exists as a whole, like a zone
   */
  private static Merge key(
      String pattern,
      boolean isEntry,
      @Nullable Object base,
      @Nullable Object own,
      @Nullable Object current) {
    if (Objects.equals(own, base) || Objects.equals(own, current)) {
      return new Merge(own, null);
    }
    if (isEntry && (own == null || current == null)) {
      return new Merge(base, Objects.requireNonNullElse(own, Removal.KEY));
    }
    Object edited = own == null ? base : own;
    Object wanted = own;
    if (edited instanceof Map && (current == null || current instanceof Map)) {
      Merge merge = sections(pattern, section(base), section(own), section(current));
      Map<?, ?> changes = section(merge.change());
      boolean becomesEmpty =
          own == null
              && !changes.isEmpty()
              && !pattern.equals("zones") // A document needs one key.
              && section(current).keySet().stream().allMatch(k -> changes.get(k) == Removal.KEY);
      boolean isAbsent = (base == null || own == null) && section(merge.baseline()).isEmpty();
      return new Merge(
          isAbsent ? null : merge.baseline(), becomesEmpty ? Removal.KEY : merge.change());
    }
    // A retry schedule is one value. Other lists have independent items.
    if (edited instanceof List
        && current instanceof List<?> items
        && !items.equals(base)
        && !pattern.endsWith(".retry")) {
      List<?> merged = lists(list(base), list(own), items);
      wanted = own == null && merged.isEmpty() ? null : merged;
    } else if (own == null && !Objects.equals(base, current)) {
      wanted = current; // The removed value was outdated.
    }
    return Objects.equals(wanted, current)
        ? new Merge(own, null)
        : new Merge(base, Objects.requireNonNullElse(wanted, Removal.KEY));
  }

  private static List<?> list(@Nullable Object value) {
    return value instanceof List<?> items ? items : List.of();
  }

  /** Returns the items of the document without the removed ones, and with the added ones. */
  private static List<?> lists(List<?> base, List<?> own, List<?> current) {
    Set<?> before = new HashSet<>(base);
    Set<?> after = new HashSet<>(own);
    if (before.equals(after) && !own.isEmpty()) {
      return own; // Only the order was edited.
    }
    Set<?> present = new HashSet<>(current);
    // An added item precedes the item that follows it in the settings, because rules have an order.
    Map<Object, List<Object>> addedBefore = new LinkedHashMap<>();
    List<Object> added = new ArrayList<>();
    for (Object item : own) {
      if (present.contains(item)) {
        addedBefore.computeIfAbsent(item, _ -> new ArrayList<>()).addAll(added);
        added.clear();
      } else if (!before.contains(item)) {
        added.add(item);
      }
    }
    List<Object> merged = new ArrayList<>();
    for (Object item : current) {
      merged.addAll(Objects.requireNonNullElse(addedBefore.remove(item), List.of()));
      if (after.contains(item) || !before.contains(item)) {
        merged.add(item);
      }
    }
    merged.addAll(added);
    return merged;
  }
}
