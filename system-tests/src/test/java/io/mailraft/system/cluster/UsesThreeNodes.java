package io.mailraft.system.cluster;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Test class that takes the running cluster of three nodes with {@link ClusterRun#reuse}. These
 * classes run one after another, so that one cluster is enough for all of them. Other classes run
 * at the same time.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@InTier(Tier.CLUSTER)
@Execution(ExecutionMode.SAME_THREAD)
public @interface UsesThreeNodes {}
