package io.mailraft.config.node;

import io.mailraft.config.value.Durations;
import io.mailraft.config.yaml.YamlSection;
import java.time.Duration;

/** Reader of the section {@code queue}. */
public final class QueueReader {
  private static final long MIB = 1L << 20;
  private static final long TIB = 1L << 40;
  private static final Duration MIN = Duration.ofSeconds(1);

  private QueueReader() {}

  public static QueueConfig queue(YamlSection section) {
    QueueConfig queue =
        new QueueConfig(
            section.duration("submitTimeout", Duration.ofSeconds(60), MIN, Duration.ofMinutes(30)),
            section.duration("uploadTimeout", Duration.ofMinutes(15), MIN, Duration.ofDays(1)),
            section.duration("keepCompletedIds", Duration.ofHours(1), MIN, Duration.ofDays(30)),
            section.size("snapshotLogBytes", 256 * MIB, MIB, TIB),
            section.size("memoryBytes", 8 * MIB, TIB),
            section.size("minFreeBytes", 256 * MIB, MIB, TIB),
            section.duration(
                "eraseWithin", Duration.ofDays(1), Duration.ofMinutes(1), Duration.ofDays(365)),
            timeline(section.section("timeline")));
    if (section.isValid("keepCompletedIds")
        && section.isValid("submitTimeout")
        && queue.keepCompletedIds().compareTo(queue.submitTimeout()) < 0) {
      section.refuse(
          section.has("keepCompletedIds") ? "keepCompletedIds" : "submitTimeout",
          "ids must be kept for as long as a client may repeat a submission; make"
              + " keepCompletedIds at least submitTimeout ("
              + Durations.format(queue.submitTimeout())
              + ")");
    }
    section.end();
    return queue;
  }

  private static TimelineConfig timeline(YamlSection section) {
    TimelineConfig timeline =
        new TimelineConfig(
            section.duration("keep", Duration.ofDays(7), MIN, Duration.ofDays(365)),
            section.size("maxBytes", 1024 * MIB, MIB, TIB));
    section.end();
    return timeline;
  }
}
