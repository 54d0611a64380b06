package io.mailraft.replication.raft;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.apache.ratis.util.CodeInjectionForTesting;

/** Listener at an injection point of Ratis, which has only one slot for the whole process. */
public final class RatisHooks implements AutoCloseable {
  /** Point before each request except snapshot chunks. The only argument is the request. */
  public static final String SEND = "GrpcServicesImpl.sendRequest";

  private static final Map<String, List<Consumer<Object>>> LISTENERS = new ConcurrentHashMap<>();

  private final List<Consumer<Object>> ofPoint;
  private final Consumer<Object> listener;

  /** Adds a listener, which gets the first argument of the point, until {@link #close}. */
  public RatisHooks(String point, Consumer<Object> listener) {
    this.ofPoint = LISTENERS.computeIfAbsent(point, RatisHooks::inject);
    this.listener = listener;
    ofPoint.add(listener);
  }

  private static List<Consumer<Object>> inject(String point) {
    List<Consumer<Object>> listeners = new CopyOnWriteArrayList<>();
    CodeInjectionForTesting.put(
        point,
        (_, _, arguments) -> {
          listeners.forEach(listener -> listener.accept(arguments[0]));
          return true;
        });
    return listeners;
  }

  @Override
  public void close() {
    ofPoint.remove(listener);
  }
}
