package io.mailraft.ops.migration;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/** Import of the address pools of ZoneMTA. */
record ZoneMtaPool(ZoneMtaKeys keys, ImportedSettings result) {
  private static final Set<String> ANY = Set.of("0.0.0.0", "::");

  /** Weight of a source without {@code ratio}. */
  private static final int WEIGHT = 100;

  /** Converts the pool of a zone: the name of a pool, or a list of addresses. */
  void pool(String path, String zone) {
    JsonNode pool = keys.value(path, "pool");
    JsonNode sources =
        pool.isTextual() || pool.isMissingNode()
            ? keys.value("pools", pool.asText("default").isEmpty() ? "default" : pool.asText())
            : pool;
    if (pool.isTextual() && !pool.asText().equals("default") && !sources.isArray()) {
      keys.blocks(path + ".pool", "the pool is unknown, so the zone would use any address");
    }
    for (JsonNode source : sources) {
      String address = source.isTextual() ? source.asText() : source.path("address").asText();
      if (address.isEmpty() || ANY.contains(address)) {
        continue;
      }
      Map<String, Object> entry = new LinkedHashMap<>();
      entry.put("address", address);
      if (source.hasNonNull("name")) {
        entry.put("name", source.get("name").asText());
      }
      if (source.hasNonNull("ratio")) {
        entry.put(
            "weight", Math.clamp(Math.round(source.get("ratio").asDouble() * WEIGHT), 1, 1000));
      }
      result.addSource(zone, entry);
    }
  }
}
