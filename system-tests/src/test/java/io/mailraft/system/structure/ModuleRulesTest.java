package io.mailraft.system.structure;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Resources;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.EvaluationResult;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.structure.BacktrackingRule.Exemption;
import java.io.IOException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Imports between modules, and cycles between packages and classes. */
@InTier(Tier.LINT)
final class ModuleRulesTest {
  private static final String ROOT = "io.mailraft";
  private static final String SAMPLES = "io.mailraft.system.structure.samples";

  private static final JavaClasses PROGRAM =
      new ClassFileImporter()
          .withImportOption(location -> !location.contains("/test-classes/"))
          .withImportOption(location -> !location.contains("/io/mailraft/harness/"))
          .importPackages(ROOT);

  @Test
  void the_rules_cover_all_modules() {
    Set<String> seen =
        PROGRAM.stream()
            .map(type -> type.getPackageName().split("\\.", -1)[2])
            .collect(Collectors.toSet());
    assertThat(seen).containsExactlyInAnyOrderElementsOf(ModuleRules.moduleNames());
  }

  @Test
  void modules_import_only_allowed_modules() {
    assertThat(violations(ModuleRules.modules(ROOT), PROGRAM)).isEmpty();
  }

  @Test
  void modules_need_all_their_allowed_imports() {
    assertThat(ModuleRules.unusedImports(ROOT, PROGRAM)).isEmpty();
    assertThat(ModuleRules.unusedImports(SAMPLES, new ClassFileImporter().importPackages(SAMPLES)))
        .contains("node -> " + SAMPLES + ".admin")
        .doesNotContain("node -> " + SAMPLES + ".queue");
  }

  @Test
  void other_modules_use_exactly_the_listed_classes_of_the_queue() throws IOException {
    URL list = Resources.getResource(ModuleRulesTest.class, "queue-classes.txt");
    assertThat(ModuleRules.usedQueueClasses(ROOT, PROGRAM))
        .as("classes of the queue that other modules use, compared with queue-classes.txt")
        .containsExactlyInAnyOrderElementsOf(Resources.readLines(list, StandardCharsets.UTF_8));
  }

  @Test
  void no_class_bypasses_a_boundary() {
    assertThat(violations(ModuleRules.boundaries(ROOT), PROGRAM)).isEmpty();
    JavaClasses samples = new ClassFileImporter().importPackages(SAMPLES);
    assertThat(ModuleRules.boundaries(SAMPLES))
        .allSatisfy(rule -> assertThat(violations(List.of(rule), samples)).isNotEmpty());
  }

  @Test
  void some_libraries_are_used_only_by_their_owners() {
    assertThat(violations(ModuleRules.libraries(ROOT), PROGRAM)).isEmpty();
  }

  @Test
  void commands_do_not_need_libraries_of_nodes() {
    assertThat(violations(List.of(ModuleRules.commands(ROOT)), PROGRAM)).isEmpty();
  }

  @Test
  void the_module_demo_has_no_fixture_that_only_tests_need() {
    assertThat(ModuleRules.unneededByProduct(ROOT, "demo", PROGRAM))
        .as("classes that belong in testkit")
        .isEmpty();
    assertThat(ModuleRules.unneededByProduct(ROOT, "testkit", PROGRAM)).contains("PostfixProcess");
  }

  @Test
  void addresses_and_domains_are_not_compared_with_the_case_folding_of_unicode() {
    assertThat(violations(List.of(ModuleRules.asciiCase(ROOT)), PROGRAM)).isEmpty();
  }

  @Test
  void no_module_has_a_cycle_of_packages() {
    assertThat(violations(List.of(ModuleRules.packageCycles(ROOT)), PROGRAM)).isEmpty();
  }

  @Test
  void a_cycle_between_a_package_and_its_subpackage_is_found() {
    JavaClasses samples = new ClassFileImporter().importPackages(SAMPLES + ".outer");
    assertThat(violations(List.of(ModuleRules.packageCycles(SAMPLES)), samples))
        .singleElement()
        .asString()
        .contains("outer.inner");
  }

  @Test
  void each_package_fits_on_a_screen() {
    assertThat(ModuleRules.largePackages(PROGRAM, ModuleRules.CLASSES_PER_PACKAGE_MAX)).isEmpty();
    assertThat(ModuleRules.largePackages(PROGRAM, 1)).isNotEmpty();
  }

  @Test
  void class_cycles_of_delivery_are_small_and_stay_inside_a_package() {
    List<Set<String>> cycles =
        ClassCycles.find(PROGRAM.stream().filter(type -> inPackage(type, "delivery")).toList());
    assertThat(cycles)
        .allSatisfy(cycle -> {
          assertThat(cycle).hasSizeLessThanOrEqualTo(3);
          assertThat(
                  cycle.stream().map(name -> name.substring(0, name.lastIndexOf('.'))).distinct())
              .hasSize(1);
        });
  }

  @Test
  void class_cycles_are_found() {
    List<Set<String>> cycles =
        ClassCycles.find(
            new ClassFileImporter()
                .importPackages(SAMPLES).stream()
                    .filter(type -> type.getPackageName().endsWith(".cycle"))
                    .toList());
    assertThat(cycles).containsExactly(Set.of(SAMPLES + ".cycle.First", SAMPLES + ".cycle.Second"));
  }

  private static boolean inPackage(JavaClass type, String module) {
    return type.getPackageName().startsWith(ROOT + "." + module);
  }

  @Test
  void only_listed_classes_use_reflection() {
    Set<String> allowed = Set.of("AdminCommand", "HelloTimer", "ReloadSignal", "RhinoCallbacks");

    assertThat(violations(List.of(ModuleRules.reflection(allowed)), PROGRAM)).isEmpty();
    assertThat(String.join("\n", violations(List.of(ModuleRules.reflection(Set.of())), PROGRAM)))
        .contains(allowed);
  }

  @Test
  void package_names_describe_their_content() {
    assertThat(violations(List.of(ModuleRules.names(ROOT)), PROGRAM)).isEmpty();
  }

  @Test
  void periodic_tasks_have_no_schedulers_of_their_own() {
    assertThat(violations(List.of(ModuleRules.schedulers(ROOT)), PROGRAM)).isEmpty();
    JavaClasses samples = new ClassFileImporter().importPackages(SAMPLES);
    assertThat(String.join("\n", violations(List.of(ModuleRules.schedulers(SAMPLES)), samples)))
        .contains(
            "newSingleThreadScheduledExecutor",
            "scheduleWithFixedDelay",
            "ScheduledThreadPoolExecutor.<init>");
  }

  @Test
  void the_scheduler_has_no_sockets_threads_or_clocks() {
    assertThat(violations(List.of(ModuleRules.simulated(ROOT + ".delivery.schedule..")), PROGRAM))
        .isEmpty();
    assertThat(
            String.join(
                "\n",
                violations(List.of(ModuleRules.simulated(ROOT + ".delivery.engine")), PROGRAM)))
        .contains("System.nanoTime", "io.netty", "ThreadLocalRandom");
  }

  @Test
  void the_rules_find_violations_in_sample_classes() {
    JavaClasses samples = new ClassFileImporter().importPackages(SAMPLES);
    List<String> violations = violations(ModuleRules.modules(SAMPLES), samples);
    assertThat(violations)
        .anyMatch(text -> text.contains("delivery.ImportsQueue") && text.contains("queue.Shard"))
        .anyMatch(text -> text.contains("node.ImportsOps") && text.contains("ops.Console"))
        .anyMatch(text -> text.contains("util.Unspecific"))
        .anyMatch(text -> text.contains("ops.ImportsTestkit") && text.contains("testkit.Sink"))
        .noneMatch(text -> text.contains("node.ImportsQueue"));
    assertThat(violations(List.of(ModuleRules.names(SAMPLES)), samples))
        .hasSize(1)
        .allMatch(text -> text.contains("util.Unspecific"));
    assertThat(violations(ModuleRules.libraries(SAMPLES), samples))
        .isNotEmpty()
        .allMatch(text -> text.contains("delivery.ImportsYaml"));
  }

  @Test
  void i13_only_listed_classes_use_backtracking_expressions() {
    assertThat(violations(List.of(BacktrackingRule.of(ROOT, BacktrackingRule.EXEMPTIONS)), PROGRAM))
        .isEmpty();
    assertThat(BacktrackingRule.unused(ROOT, BacktrackingRule.EXEMPTIONS, PROGRAM)).isEmpty();
  }

  @Test
  void i13_backtracking_expressions_and_unused_exemptions_are_found_in_sample_classes() {
    JavaClasses samples = new ClassFileImporter().importPackages(SAMPLES + ".regex");
    assertThat(
            String.join(
                "\n", violations(List.of(BacktrackingRule.of(SAMPLES, List.of())), samples)))
        .contains(
            "String.matches(",
            "String.replaceFirst(",
            "String.replaceAll(",
            "String.split(",
            "String.splitWithDelimiters(",
            "Pattern.compile(",
            "java.util.Scanner",
            "onPattern(",
            "getPathMatcher(",
            "newDirectoryStream(")
        .doesNotContain("regex.Linear");
    Exemption unused = new Exemption("regex.Linear", "sample");
    List<Exemption> exemptions = List.of(new Exemption("regex.Backtracking", "sample"), unused);
    assertThat(violations(List.of(BacktrackingRule.of(SAMPLES, exemptions)), samples)).isEmpty();
    assertThat(BacktrackingRule.unused(SAMPLES, exemptions, samples)).containsExactly(unused);
  }

  private static List<String> violations(List<ArchRule> rules, JavaClasses classes) {
    List<String> violations = new ArrayList<>();
    for (ArchRule rule : rules) {
      EvaluationResult result = rule.evaluate(classes);
      for (String detail : result.getFailureReport().getDetails()) {
        violations.add(detail + " (" + rule.getDescription() + ")");
      }
    }
    return violations;
  }
}
