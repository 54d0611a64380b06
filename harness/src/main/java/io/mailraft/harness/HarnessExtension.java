package io.mailraft.harness;

import static org.junit.platform.commons.support.AnnotationSupport.findAnnotation;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Extension that skips a test if something that it {@link Needs} is missing, and fails it after a
 * violation that {@link TestSupervisor} has seen.
 */
public final class HarnessExtension
    implements ExecutionCondition, AfterEachCallback, AfterAllCallback {

  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    return findAnnotation(context.getElement(), Needs.class).stream()
        .flatMap(needs -> Stream.of(needs.value()))
        .filter(prerequisite -> !prerequisite.isAvailable())
        .findFirst()
        .map(missing -> ConditionEvaluationResult.disabled("needs " + missing.description()))
        .orElseGet(() -> ConditionEvaluationResult.enabled("nothing is missing"));
  }

  @Override
  public void afterEach(ExtensionContext context) {
    failAfterViolations(context);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    failAfterViolations(context);
  }

  private static void failAfterViolations(ExtensionContext context) {
    List<String> violations = TestSupervisor.takeViolations(context.getUniqueId());
    if (!violations.isEmpty()) {
      throw new AssertionError(String.join("\n", violations));
    }
  }
}
