package io.mailraft.queue.remote;

import io.mailraft.api.link.ReadRows;
import io.mailraft.api.link.ReadRows.Frozen;
import io.mailraft.api.link.Rows;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Store;
import io.mailraft.replication.store.StoreClosedException;
import io.mailraft.replication.store.Table;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** State of a shard at one position, which a replica on another node keeps. */
final class RemoteFrozen implements Store.Frozen {
  private static final Logger LOG = LoggerFactory.getLogger(RemoteFrozen.class);

  private final ReplicaClient replicas;
  private final String node;
  private final long number;
  private final AppliedPosition applied;
  private final RemoteView view;

  private RemoteFrozen(ReplicaClient replicas, String node, long number, AppliedPosition applied) {
    this.replicas = replicas;
    this.node = node;
    this.number = number;
    this.applied = applied;
    this.view = new RemoteView(request -> request(request, Frozen.FROZEN_READ));
  }

  static RemoteFrozen open(ReplicaClient replicas) {
    long number = ThreadLocalRandom.current().nextLong();
    ReplicaClient.Answer<Rows> opened =
        replicas.readFrom(
            ReadRows.newBuilder().setFrozen(Frozen.FROZEN_OPEN).setFrozenNumber(number));
    return new RemoteFrozen(
        replicas, opened.node(), number, ReplicaClient.position(opened.value().getPosition()));
  }

  private Rows request(ReadRows.Builder request, Frozen action) {
    return replicas.readFrozen(node, request.setFrozen(action).setFrozenNumber(number).build());
  }

  @Override
  public AppliedPosition applied() {
    return applied;
  }

  @Override
  public Optional<byte[]> get(Table table, byte[] key) {
    return view.get(table, key);
  }

  @Override
  public void prefetch(Table table, List<byte[]> keys) {
    view.prefetch(table, keys);
  }

  @Override
  public void scan(Table table, byte[] from, byte[] to, Visitor visitor) {
    view.scan(table, from, to, visitor);
  }

  @Override
  public void scanDown(Table table, byte[] from, byte[] to, Visitor visitor) {
    view.scanDown(table, from, to, visitor);
  }

  @Override
  public void close() {
    try {
      var _ = request(ReadRows.newBuilder(), Frozen.FROZEN_CLOSE);
    } catch (StoreClosedException e) {
      LOG.debug("frozen state already closed node={}", node, e);
    }
  }
}
