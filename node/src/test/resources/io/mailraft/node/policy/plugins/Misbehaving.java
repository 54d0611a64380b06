package plugins;

import io.mailraft.plugin.Content;
import io.mailraft.plugin.ContentHook;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.HeaderHook;
import io.mailraft.plugin.Message;
import io.mailraft.plugin.Plugin;
import io.mailraft.plugin.PluginContext;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Plugin that does what the field X-Do of a message says, usually wrong. */
public final class Misbehaving implements Plugin, HeaderHook, ContentHook {
  private static volatile boolean stopped;
  private final List<byte[]> leak = new ArrayList<>();

  @Override
  public void start(PluginContext context) {
    context.logger().log(System.Logger.Level.INFO, "settings " + context.settings());
  }

  @Override
  public void stop() {
    stopped = true;
    throw new IllegalStateException("cannot stop either");
  }

  @Override
  public Decision headers(Message message) throws Exception {
    return switch (task(message)) {
      case "throw" -> throw new Exception("checked");
      case "error" -> throw new NoClassDefFoundError("missing library");
      case "recurse" -> headers(message);
      case "null" -> null;
      case "hang" -> {
        while (!stopped) {
          try {
            Thread.sleep(1000); // This call must hang.
          } catch (InterruptedException e) {
            // Ignores its deadline.
          }
        }
        yield Decision.CONTINUE;
      }
      case "spin" -> {
        while (!stopped) {
          Thread.onSpinWait();
        }
        yield Decision.CONTINUE;
      }
      case "invalid" -> {
        message.headers().add("X-Bad", "a\r\nX-Injected: 1");
        yield Decision.CONTINUE;
      }
      case "threads" -> {
        for (int i = 0; i < 20; i++) {
          Thread.ofVirtual()
              .start(() -> {
                throw new AssertionError("thread of a plugin");
              });
          new Thread(
                  () -> {
                    throw new OutOfMemoryError("not really");
                  })
              .start();
        }
        synchronized (leak) {
          leak.add(new byte[10_000]);
        }
        yield Decision.CONTINUE;
      }
      default -> Decision.CONTINUE;
    };
  }

  @Override
  public boolean needsContent(Message message) {
    return task(message).startsWith("late");
  }

  @Override
  public Decision content(Message message, Content content) throws Exception {
    OutputStream body = content.replaceBody();
    Thread.ofVirtual()
        .start(() -> {
          for (int i = 0; i < 1000 && !stopped; i++) {
            try {
              message.setSender("late@example.com");
              message.headers().set("Subject", "late");
              message.addRecipient("late@example.net");
              body.write("late\r\n".getBytes(StandardCharsets.US_ASCII));
              body.close();
              Thread.sleep(1); // Changes the message again and again after the return.
            } catch (Exception e) {
              // Tries again.
            }
          }
        });
    return Decision.CONTINUE;
  }

  private static String task(Message message) {
    List<String> values = message.headers().values("X-Do");
    return values.isEmpty() ? "" : values.get(0);
  }
}
