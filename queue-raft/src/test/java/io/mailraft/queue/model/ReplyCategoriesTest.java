package io.mailraft.queue.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.receiver.ReplyCategory;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

final class ReplyCategoriesTest {
  @Test
  void each_category_can_be_stored_under_its_name() {
    assertThat(ReplyCategory.values())
        .allSatisfy(category ->
            assertThat(ReplyCategories.name(ReplyCategories.stored(category)))
                .isEqualTo(category.id()));
    assertThat(Arrays.stream(io.mailraft.api.log.ReplyCategory.values()).map(ReplyCategories::name))
        .hasSize(ReplyCategory.values().length + 2);
  }

  @Test
  void a_delivery_that_was_not_refused_has_no_category() {
    assertThat(ReplyCategories.name(io.mailraft.api.log.ReplyCategory.REPLY_CATEGORY_UNSPECIFIED))
        .isEmpty();
  }
}
