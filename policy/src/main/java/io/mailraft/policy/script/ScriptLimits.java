package io.mailraft.policy.script;

import com.sun.management.ThreadMXBean;
import java.io.Serial;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import org.mozilla.javascript.Context;
import org.mozilla.javascript.ContextFactory;

/**
 * Limits of a call of a script.
 *
 * <ul>
 *   <li>Steps: each instruction, each character of a new string and each element of a processed
 *       array counts as one. Most scripts that do too much end here, on each node at the same step.
 *   <li>Memory: the bytes that the thread has allocated, checked after each instruction. The limits
 *       of strings and arrays keep a single instruction small.
 *   <li>CPU time of the thread, for instructions that read long strings.
 * </ul>
 */
final class ScriptLimits extends ContextFactory {
  /** About 50 ms on a processor of 2025. */
  static final long STEPS_MAX = 1_000_000;

  static final long ALLOCATED_BYTES_MAX = 16 << 20;
  static final int STRING_CHARS_MAX = 1 << 17;
  private static final Duration CPU_TIME_MAX = Duration.ofSeconds(2);
  private static final int DEPTH_MAX = 200;

  /** Few, because a step of a regular expression can copy all of its groups. */
  private static final int OBSERVED_STEPS = 50;

  /** Checks after which the CPU time is read, which is a system call. */
  private static final int CPU_TIME_INTERVAL = 256;

  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  static final ScriptLimits INSTANCE = new ScriptLimits();

  private ScriptLimits() {
    RhinoCallbacks.install();
  }

  /** Thrown at a limit. Scripts cannot catch it. */
  static final class ExceededError extends Error {
    @Serial private static final long serialVersionUID = 1L;

    ExceededError(String limit) {
      super("the script " + limit + "; check its loops, or split it", null, false, false);
    }
  }

  /** Context of one call. */
  private static final class CountingContext extends Context {
    private long startBytes;
    private long startCpuNanos;
    private long steps;
    private long checks;

    CountingContext(ContextFactory factory) {
      super(factory);
    }
  }

  /**
   * Starts a call. The caller must end it with {@link Context#exit}.
   *
   * @throws IllegalStateException on a virtual thread, whose allocation the JVM does not measure
   */
  Context begin() {
    if (THREADS.getCurrentThreadAllocatedBytes() < 0) {
      throw new IllegalStateException("cannot measure the memory of " + Thread.currentThread());
    }
    CountingContext context = (CountingContext) enterContext();
    context.startBytes = THREADS.getCurrentThreadAllocatedBytes();
    return context;
  }

  @Override
  protected Context makeContext() {
    Context context = new CountingContext(this);
    context.setLanguageVersion(Context.VERSION_ES6);
    context.setInterpretedMode(true);
    context.setInstructionObserverThreshold(OBSERVED_STEPS);
    context.setMaximumInterpreterStackDepth(DEPTH_MAX);
    context.setClassShutter(_ -> false);
    return context;
  }

  @Override
  protected boolean hasFeature(Context context, int feature) {
    // Scripts could otherwise replace scopes and prototypes.
    return feature != Context.FEATURE_PARENT_PROTO_PROPERTIES && super.hasFeature(context, feature);
  }

  @Override
  protected void observeInstructionCount(Context context, int instructions) {
    charge(context, instructions);
  }

  /** Counts steps, and checks all limits. */
  static void charge(Context context, long steps) {
    CountingContext call = (CountingContext) context;
    call.steps += steps;
    if (call.steps > STEPS_MAX) {
      throw new ExceededError("has used all of its " + STEPS_MAX + " steps");
    }
    if (THREADS.getCurrentThreadAllocatedBytes() - call.startBytes > ALLOCATED_BYTES_MAX) {
      throw new ExceededError("has allocated more than " + (ALLOCATED_BYTES_MAX >> 20) + " MiB");
    }
    if (++call.checks % CPU_TIME_INTERVAL == 0) {
      long now = THREADS.getCurrentThreadCpuTime();
      if (call.checks == CPU_TIME_INTERVAL) {
        call.startCpuNanos = now;
      } else if (now - call.startCpuNanos > CPU_TIME_MAX.toNanos()) {
        throw new ExceededError("has computed for more than " + CPU_TIME_MAX.toSeconds() + " s");
      }
    }
  }

  /** Counts a new string, and checks all limits. */
  static void chargeString(Context context, long chars) {
    if (chars > STRING_CHARS_MAX) {
      throw new ExceededError("creates a string of more than " + STRING_CHARS_MAX + " characters");
    }
    charge(context, chars);
  }
}
