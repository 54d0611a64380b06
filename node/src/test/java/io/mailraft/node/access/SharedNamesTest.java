package io.mailraft.node.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.AdminTokenFiles;
import io.mailraft.api.EventNames;
import io.mailraft.config.hook.EventTypes;
import io.mailraft.config.node.UserDirectory;
import org.junit.jupiter.api.Test;

/** {@code config} and {@code api-proto} do not know each other, but must agree on these names. */
final class SharedNamesTest {
  @Test
  void the_cluster_document_knows_all_event_types_of_the_api() {
    assertThat(EventTypes.ALL).isEqualTo(EventNames.ALL);
  }

  @Test
  void secrets_and_tokens_are_in_the_same_directory_of_the_user() {
    assertThat(UserDirectory.path()).isEqualTo(AdminTokenFiles.userDirectory());
  }
}
