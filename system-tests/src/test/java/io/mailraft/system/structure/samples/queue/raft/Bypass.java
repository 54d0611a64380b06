package io.mailraft.system.structure.samples.queue.raft;

import io.mailraft.system.structure.samples.queue.Queue;
import java.net.http.HttpClient;

/** Sample that crosses each boundary. */
public final class Bypass {
  final Queue queue = new Queue();
  final long heapBytes = Runtime.getRuntime().maxMemory();
  final HttpClient.Builder client = HttpClient.newBuilder();
}
