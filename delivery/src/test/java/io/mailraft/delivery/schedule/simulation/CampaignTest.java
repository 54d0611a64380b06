package io.mailraft.delivery.schedule.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.MethodModel;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Seeded campaigns keep the {@link Invariants}, and each check finds a bug. */
final class CampaignTest {
  private static final String SCHEDULE = "io.mailraft.delivery.schedule.";

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Long.getLong("mailraft.simulation.seeds", 3));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @InTier(Tier.STRESS)
  void i15_a_campaign_of_two_hours_keeps_all_rules(long seed) {
    Campaign campaign = new Campaign(seed, 120);
    campaign.run();
    assertThat(campaign.history()).hasSizeGreaterThan(5000);
  }

  @Test
  void a_seed_gives_the_same_run() {
    Campaign one = new Campaign(1, 20);
    Campaign other = new Campaign(1, 20);
    one.run();
    other.run();
    assertThat(one.history()).isEqualTo(other.history());
  }

  /**
   * Each bug replaces a method by one that returns at once, with the given number if it has one.
   */
  @ParameterizedTest
  @CsvSource({
    "zone limit, ConnectionScheduler, full, 0",
    "receiver limit, limit.ConnectionLimits$Counted, admits, 1",
    "rate, limit.SendPermitQueue, take, 1",
    "weights, SourceBalancer, onSent,",
    "fair turns, claim.ClaimQueue, onSent,",
    "needless wait, ZoneConnections, useIdle,",
    "needless wait, limit.SendPermitQueue, callNext,",
    "state, SiteSources, trim,"
  })
  @InTier(Tier.STRESS)
  void each_check_finds_a_seeded_bug(
      String check, String type, String method, @Nullable Integer result) throws Exception {
    Consumer<CodeBuilder> body =
        result == null ? CodeBuilder::return_ : code -> code.loadConstant(result).ireturn();
    Class<?> seeded =
        new SeedingLoader(SCHEDULE + type, method, body).loadClass(Campaign.class.getName());
    Runnable campaign = (Runnable) seeded.getConstructor(long.class, int.class).newInstance(1, 120);
    assertThatThrownBy(campaign::run)
        .isInstanceOf(AssertionError.class)
        .hasMessageStartingWith(check + ": ");
  }

  /** Loads the scheduler again, with another body in one method. */
  private static final class SeedingLoader extends ClassLoader {
    private final String type;
    private final ClassTransform bug;

    private SeedingLoader(String type, String method, Consumer<CodeBuilder> body) {
      super(CampaignTest.class.getClassLoader());
      this.type = type;
      this.bug =
          (builder, element) -> {
            if (element instanceof MethodModel one && one.methodName().equalsString(method)) {
              builder.withMethodBody(
                  one.methodName(), one.methodType(), one.flags().flagsMask(), body);
            } else {
              builder.with(element);
            }
          };
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      if (!name.startsWith(SCHEDULE) && !name.startsWith("io.mailraft.delivery.outcome.")) {
        return super.loadClass(name, resolve);
      }
      Class<?> loaded = findLoadedClass(name);
      if (loaded != null) {
        return loaded;
      }
      try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
        byte[] bytes = Objects.requireNonNull(in, name).readAllBytes();
        if (name.equals(type)) {
          bytes = ClassFile.of().transformClass(ClassFile.of().parse(bytes), bug);
        }
        return defineClass(name, bytes, 0, bytes.length);
      } catch (IOException e) {
        throw new ClassNotFoundException(name, e);
      }
    }
  }
}
