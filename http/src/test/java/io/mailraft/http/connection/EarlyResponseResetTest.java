package io.mailraft.http.connection;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.Server;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

/** The code with which the server resets the stream of an incomplete HTTP/2 request. */
class EarlyResponseResetTest {
  private static final String SETTINGS = "000000040000000000";
  private static final String POST_WITHOUT_END =
      "00000e010400000001" + "8386844109" + "6c6f63616c686f7374";

  @Test
  void the_reset_after_a_complete_response_is_no_error() throws Exception {
    assertThat(resetCode((_, _) -> HttpResponse.of(HttpStatus.UNAUTHORIZED)))
        .isEqualTo(Http2Error.NO_ERROR.code());
  }

  @Test
  void the_reset_of_an_incomplete_response_stays_an_error() throws Exception {
    HttpService failing =
        (_, _) -> {
          var response = HttpResponse.streaming();
          response.write(ResponseHeaders.of(HttpStatus.OK));
          var _ = response.whenConsumed().thenRun(response::abort);
          return response;
        };
    assertThat(resetCode(failing)).isEqualTo(Http2Error.CANCEL.code());
  }

  private static long resetCode(HttpService service) throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (Server server =
        GuardedServers.forLoopback(_ -> {})
            .http(new InetSocketAddress(loopback, 0))
            .requestTimeoutMillis(0)
            .service("/", service)
            .build()) {
      server.start().join();
      try (Socket socket = new Socket(loopback, server.activeLocalPort())) {
        socket.setSoTimeout(60_000);
        var output = socket.getOutputStream();
        output.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        output.write(HexFormat.of().parseHex(SETTINGS + POST_WITHOUT_END));
        return readResetCode(new DataInputStream(socket.getInputStream()));
      }
    }
  }

  private static long readResetCode(DataInputStream frames) throws IOException {
    while (true) {
      int lengthAndType = frames.readInt();
      frames.skipNBytes(5); // Flags and stream
      if ((byte) lengthAndType == Http2FrameTypes.RST_STREAM) {
        return frames.readInt();
      }
      frames.skipNBytes(lengthAndType >>> 8);
    }
  }
}
