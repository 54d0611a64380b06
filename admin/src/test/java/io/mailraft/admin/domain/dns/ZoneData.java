package io.mailraft.admin.domain.dns;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** DNS records for tests, one per line: name, type, value. The value {@code FAIL} fails lookups. */
public record ZoneData(Map<String, List<String>> records) implements DnsLookups {
  private static final String FAILURE = "FAIL";

  public static ZoneData of(String text) {
    Map<String, List<String>> records = new HashMap<>();
    for (String line : text.lines().filter(line -> !line.isBlank()).toList()) {
      String[] parts = line.strip().split(" +", 3);
      records
          .computeIfAbsent(parts[0] + " " + parts[1], key -> new ArrayList<>())
          .add(parts.length < 3 ? "" : parts[2]);
    }
    return new ZoneData(records);
  }

  @Override
  public List<String> lookup(String name, RecordType type) throws DnsFailureException {
    List<String> found =
        records.getOrDefault(name.toLowerCase(Locale.ROOT) + " " + type, List.of());
    if (found.contains(FAILURE)) {
      throw new DnsFailureException("the lookup of " + name + " failed");
    }
    return found;
  }
}
