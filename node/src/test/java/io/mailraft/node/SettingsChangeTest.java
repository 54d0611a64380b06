package io.mailraft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.problem.Setting;
import java.util.List;
import org.junit.jupiter.api.Test;

class SettingsChangeTest {
  private static final Setting LEVEL = new Setting("log.level", "info", Setting.DEFAULT);
  private static final Setting LISTEN = new Setting("smtp.listen", "127.0.0.1:25", "f:1");
  private static final Setting NAME = new Setting("smtp.name", "a", "f:2");

  @Test
  void only_applied_values_and_new_origins_are_in_force() {
    Setting debug = new Setting("log.level", "debug", "f:1");
    Setting moved = new Setting("smtp.name", "a", "f:3");
    SettingsChange change =
        SettingsChange.of(
            List.of(LEVEL, LISTEN, NAME),
            List.of(debug, new Setting("smtp.listen", "127.0.0.1:26", "f:2"), moved),
            key -> key.equals("log.level"));
    assertThat(change.applied()).containsExactly("log.level");
    assertThat(change.waiting()).containsExactly("smtp.listen");
    assertThat(change.inForce()).containsExactly(debug, LISTEN, moved);
  }

  @Test
  void added_and_removed_settings_need_a_restart() {
    SettingsChange change =
        SettingsChange.of(List.of(LEVEL, LISTEN), List.of(LEVEL, NAME), key -> true);
    assertThat(change.applied()).isEmpty();
    assertThat(change.waiting()).containsExactly("smtp.listen", "smtp.name");
    assertThat(change.inForce()).containsExactly(LEVEL, LISTEN);
  }
}
