package io.mailraft.ingress.http.submission;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.http.server.ApiError;
import io.mailraft.replication.store.StoreClosedException;
import org.junit.jupiter.api.Test;

class ErrorMapperTest {
  @Test
  void a_request_during_the_stop_of_a_replica_can_be_repeated() {
    ApiError error = ErrorMapper.of(new StoreClosedException("closed"), "POST /v1/messages");

    assertThat(error.status()).isEqualTo(HttpStatus.SERVICE_UNAVAILABLE);
    assertThat(error.retryAfter()).isPresent();
  }
}
