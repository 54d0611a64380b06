package io.mailraft.http.connection;

import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.netty.channel.ChannelPipeline;
import java.util.function.Consumer;

/** Builders of HTTP servers whose connections have the guards of this package (I13). */
public final class GuardedServers {
  /** HTTP/2 limits. They bound what a client can make the server store for one connection. */
  private static final int STREAM_WINDOW_BYTES = 64 << 10;

  private static final int CONNECTION_WINDOW_BYTES = 128 << 10;

  private GuardedServers() {}

  /** Returns a builder for clients that can use TLS, be slow, or vanish. */
  public static ServerBuilder forNetwork(ConnectionAdmission admission) {
    return builder(
            pipeline -> {
              HelloTimer.cancelOnClose(pipeline);
              KeepAliveProbes.enable(pipeline);
              admission.admit(pipeline);
            },
            LingeringClose::addTo)
        .childChannelPipelineCustomizer(
            pipeline -> UnreadTimeout.addTo(pipeline, UnreadTimeout.INTERVAL));
  }

  /** Returns a builder for commands on this machine, which may pause while they read. */
  public static ServerBuilder forLoopback(Consumer<ChannelPipeline> admission) {
    return builder(admission, _ -> {});
  }

  private static ServerBuilder builder(
      Consumer<ChannelPipeline> admission, Consumer<ChannelPipeline> closing) {
    return Server.builder()
        .bossGroupFactory(AcceptorThread::new)
        .meterRegistry(new CompositeMeterRegistry())
        .http2MaxStreamsPerConnection(OpenResponseLimit.STREAMS_PER_CONNECTION)
        .http2InitialStreamWindowSize(STREAM_WINDOW_BYTES)
        .http2InitialConnectionWindowSize(CONNECTION_WINDOW_BYTES)
        .childChannelPipelineCustomizer(AcceptLimit::addToListenerOf)
        .childChannelPipelineCustomizer(admission)
        .childChannelPipelineCustomizer(FramingCheck::addTo)
        .childChannelPipelineCustomizer(ReadTurns::addTo)
        .childChannelPipelineCustomizer(BodyPieces::addTo)
        .childChannelPipelineCustomizer(closing)
        .childChannelPipelineCustomizer(ControlFrameLimit::addTo)
        .childChannelPipelineCustomizer(EarlyResponseReset::addTo);
  }
}
