package io.mailraft.harness;

import java.util.List;
import java.util.stream.Stream;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.launcher.PostDiscoveryFilter;

/**
 * Filter for the tests of the tiers that the system property {@code mailraft.tiers} lists,
 * separated by commas. If the property is {@code all} or missing, as in an IDE, all tests are
 * included.
 */
public final class TierFilter implements PostDiscoveryFilter {
  private static final String ALL = "all";

  private final List<String> known = Stream.of(Tier.values()).map(Tier::label).toList();
  private final List<String> selected =
      List.of(System.getProperty("mailraft.tiers", ALL).split(",", -1));

  @Override
  public FilterResult apply(TestDescriptor test) {
    for (String label : selected) {
      if (!label.equals(ALL) && !known.contains(label)) {
        throw new IllegalArgumentException(
            "unknown tier \"%s\"; use %s or %s".formatted(label, String.join(", ", known), ALL));
      }
    }
    return FilterResult.includedIf(
        selected.contains(ALL)
            || selected.contains(Requirements.of(test.getSource()).tier().label()));
  }
}
