package io.mailraft.security.acme;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.secrets.StoredAcmeKey;
import io.mailraft.api.secrets.StoredAcmeNode;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** An upgrade publishes no name that the operator has left out of {@code acme.names}. */
class WithheldNamesTest {
  private static final String PUBLIC = "mail.example.com";
  private static final String INTERNAL = "n1.corp.example.com";
  private static final StoredAcmeKey OLD = StoredAcmeKey.newBuilder().addNames(PUBLIC).build();
  private static final StoredAcmeKey RENEWED = OLD.toBuilder().setHasNodeNames(true).build();

  @Test
  void the_first_start_withholds_what_the_certificate_of_an_older_release_lacks() {
    assertThat(AcmeNames.isWithheld(INTERNAL, Optional.empty(), Optional.of(OLD))).isTrue();
    assertThat(AcmeNames.isWithheld(PUBLIC, Optional.empty(), Optional.of(OLD))).isFalse();
    assertThat(AcmeNames.isWithheld(INTERNAL, Optional.empty(), Optional.of(RENEWED))).isFalse();
    assertThat(AcmeNames.isWithheld(INTERNAL, Optional.empty(), Optional.empty())).isFalse();
  }

  @Test
  void a_name_stays_withheld_but_a_later_one_is_ordered() {
    Optional<StoredAcmeNode> before =
        Optional.of(StoredAcmeNode.newBuilder().addAllWithheldNames(List.of(INTERNAL)).build());
    assertThat(AcmeNames.isWithheld(INTERNAL, before, Optional.of(RENEWED))).isTrue();
    assertThat(AcmeNames.isWithheld("new.example.com", before, Optional.of(OLD))).isFalse();
  }
}
