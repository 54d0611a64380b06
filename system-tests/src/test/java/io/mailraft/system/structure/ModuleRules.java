package io.mailraft.system.structure;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.lang.ArchRule;
import java.lang.invoke.MethodHandles;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Rules for the imports of each module, as docs/internals/design.md lists them. */
final class ModuleRules {
  /** Modules that a module may import, and the reason. */
  private record Imports(String module, List<String> allowed, String because) {
    /** Returns the imports of a module that may use all modules before it in {@link #SERVER}. */
    static Imports ofServer(String module, String because) {
      return new Imports(module, SERVER.subList(0, SERVER.indexOf(module)), because);
    }
  }

  /** Library that only one module may import. */
  private record LibraryOwner(String module, String library, String because) {}

  /** Limit of classes in a package, so that its directory fits on a screen. */
  static final int CLASSES_PER_PACKAGE_MAX = 30;

  /** Modules of the server, lowest first. */
  private static final List<String> SERVER =
      List.of(
          "runtime",
          "api",
          "plugin",
          "config",
          "router",
          "mail",
          "queue",
          "delivery",
          "security",
          "policy",
          "ingress",
          "feedback",
          "admin",
          "node");

  private static final List<Imports> IMPORTS =
      List.of(
          new Imports("api", List.of(), "formats must not depend on other modules"),
          new Imports("plugin", List.of(), "plugins must not depend on the rest of the program"),
          new Imports("runtime", List.of(), "all modules can use it"),
          new Imports(
              "config", List.of("runtime"), "settings are read without the rest of the program"),
          new Imports("router", List.of("config"), "the router has only pure functions"),
          new Imports(
              "mail",
              List.of("runtime", "config", "router", "plugin"),
              "the syntax of mail needs no connections and no queue"),
          new Imports(
              "queue",
              List.of("runtime", "config", "api"),
              "the queue replicates mail; it does not route or deliver it"),
          new Imports(
              "delivery",
              List.of("runtime", "config", "router", "mail"),
              "delivery declares the interfaces that it needs, and is tested without the queue"),
          new Imports("testkit", List.of("api"), "test clusters use the public API only"),
          new Imports(
              "torture", List.of("api", "testkit"), "faults and checks use the public API only"),
          Imports.ofServer("security", "accounts and keys do not depend on their users"),
          Imports.ofServer("policy", "hooks see the same message from each listener"),
          Imports.ofServer("ingress", "accepting mail does not depend on its results"),
          Imports.ofServer("feedback", "senders get results without the admin API"),
          Imports.ofServer("admin", "no other part of the server depends on the admin API"),
          Imports.ofServer("node", "the server does not need the command line"),
          new Imports(
              "ops",
              List.of("runtime", "api", "config", "testkit"),
              "commands use the public API, and find it by a node's settings; the demo uses the"
                  + " test clusters"));

  private static final List<LibraryOwner> LIBRARY_OWNERS =
      List.of(
          new LibraryOwner("queue", "org.apache.ratis..", "only the queue replicates"),
          new LibraryOwner("queue", "org.rocksdb..", "only the queue stores"),
          new LibraryOwner("ingress", "org.subethamail..", "only listeners receive SMTP"),
          new LibraryOwner(
              "config", "org.snakeyaml..", "YAML is parsed in one place, with limits"));

  /** Packages of libraries that ops/pom.xml omits for commands. */
  private static final String[] NODE_LIBRARIES = {
    "com.amazon..",
    "com.github.benmanes..",
    "com.linecorp..",
    "com.nimbusds..",
    "io.micrometer..",
    "io.netty..",
    "io.prometheus..",
    "net.bytebuddy..",
    "org.apache.commons.io..",
    "org.apache.james..",
    "org.apache.ratis..",
    "org.bouncycastle..",
    "org.mozilla..",
    "org.rocksdb.."
  };

  private static final List<String> VAGUE_NAMES =
      List.of(
          "util", "utils", "common", "commons", "helper", "helpers", "manager", "managers", "impl");

  private ModuleRules() {}

  /** Returns the rule for the libraries of commands. */
  static ArchRule commands(String root) {
    return noClasses()
        .that()
        .resideInAnyPackage(
            Stream.of("api", "config", "ops", "testkit")
                .map(module -> root + "." + module + "..")
                .toArray(String[]::new))
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(NODE_LIBRARIES)
        .because("the script mailraft starts commands without these libraries");
  }

  /** Returns the rules for imports between modules below a root package. */
  static List<ArchRule> modules(String root) {
    List<ArchRule> rules = new ArrayList<>();
    for (Imports imports : IMPORTS) {
      String[] others =
          IMPORTS.stream()
              .map(Imports::module)
              .filter(
                  module -> !module.equals(imports.module()) && !imports.allowed().contains(module))
              .map(module -> root + "." + module + "..")
              .toArray(String[]::new);
      rules.add(
          noClasses()
              .that()
              .resideInAPackage(root + "." + imports.module() + "..")
              .should()
              .dependOnClassesThat()
              .resideInAnyPackage(others)
              .because(imports.because())
              .allowEmptyShould(true));
    }
    String[] known =
        IMPORTS.stream()
            .map(imports -> root + "." + imports.module() + "..")
            .toArray(String[]::new);
    rules.add(
        classes()
            .that()
            .resideInAPackage(root + "..")
            .should()
            .resideInAnyPackage(known)
            .because("a package outside of the known modules would have no rules"));
    return rules;
  }

  /** Returns the rules for imports of libraries. */
  static List<ArchRule> libraries(String root) {
    return LIBRARY_OWNERS.stream()
        .<ArchRule>map(
            library ->
                noClasses()
                    .that()
                    .resideInAPackage(root + "..")
                    .and()
                    .resideOutsideOfPackage(root + "." + library.module() + "..")
                    .should()
                    .dependOnClassesThat()
                    .resideInAPackage(library.library())
                    .because(library.because())
                    .allowEmptyShould(true))
        .toList();
  }

  /** Returns the rule against cycles of packages. A package and its subpackage count as two. */
  static ArchRule packageCycles(String root) {
    return slices().matching(root + ".(**)").should().beFreeOfCycles();
  }

  /** Returns the packages with more top-level classes than the limit, except generated ones. */
  static List<String> largePackages(JavaClasses classes, int limit) {
    return classes.stream()
        .filter(type -> type.isTopLevelClass() && !type.getSimpleName().equals("package-info"))
        .filter(type -> !type.getPackageName().startsWith("io.mailraft.api."))
        .collect(Collectors.groupingBy(JavaClass::getPackageName, Collectors.counting()))
        .entrySet()
        .stream()
        .filter(count -> count.getValue() > limit)
        .map(count -> count.getKey() + " has " + count.getValue() + " classes")
        .toList();
  }

  /** Returns the names of the modules, as in their packages. */
  static List<String> moduleNames() {
    return IMPORTS.stream().map(Imports::module).toList();
  }

  /** Returns the rule that a node has one runner of periodic tasks. */
  static ArchRule schedulers(String root) {
    // Timers for single short delays, and executors of a type that Armeria requires.
    Set<String> exempt =
        Set.of("PeriodicTasks", "QueueTimer", "UnreadTimeout", "HttpServers", "AdminJsonApi");
    Set<String> scheduling =
        Set.of(
            "scheduleWithFixedDelay",
            "scheduleAtFixedRate",
            "newScheduledThreadPool",
            "newSingleThreadScheduledExecutor");
    return noClasses()
        .that()
        .resideInAnyPackage(
            SERVER.stream().map(module -> root + "." + module + "..").toArray(String[]::new))
        .and(
            DescribedPredicate.describe(
                "are not exempt", type -> !exempt.contains(type.getSimpleName())))
        .should()
        .accessTargetWhere(
            DescribedPredicate.describe(
                "a scheduler is created or repeats a task",
                access ->
                    scheduling.contains(access.getName())
                        || access.getTargetOwner().isEquivalentTo(java.util.Timer.class)
                        || access
                            .getTargetOwner()
                            .isEquivalentTo(ScheduledThreadPoolExecutor.class)))
        .because("a scheduler hides the errors of its tasks; use PeriodicTasks");
  }

  /** Returns the rule that only some classes use reflection on members or load classes by name. */
  static ArchRule reflection(Set<String> allowed) {
    return noClasses()
        .that(
            DescribedPredicate.describe(
                "are not listed", (JavaClass type) -> !allowed.contains(type.getSimpleName())))
        .should()
        .accessTargetWhere(
            DescribedPredicate.describe(
                "reflection is used",
                access ->
                    access.getTargetOwner().getPackageName().equals("java.lang.reflect")
                        || access.getTargetOwner().isEquivalentTo(MethodHandles.class)
                        || (access.getTargetOwner().isEquivalentTo(Class.class)
                            && access.getName().equals("forName"))))
        .because("the compiler does not check it; see docs/internals/library-corrections.md");
  }

  /** Returns the rule for names of packages. */
  static ArchRule names(String root) {
    String[] vague =
        VAGUE_NAMES.stream()
            .flatMap(name -> Stream.of(root + ".." + name, root + ".." + name + ".."))
            .toArray(String[]::new);
    return noClasses()
        .should()
        .resideInAnyPackage(vague)
        .because("a package name must describe the content");
  }

  /** Returns the rule that code for addresses and domains folds only ASCII letters. */
  static ArchRule asciiCase(String root) {
    Set<String> folding =
        Set.of("toLowerCase", "toUpperCase", "equalsIgnoreCase", "compareToIgnoreCase");
    return noClasses()
        .that()
        .resideInAnyPackage(
            root + ".router..",
            root + ".delivery.route..",
            root + ".delivery.tls..",
            root + ".policy.srs..",
            root + ".policy.suppression..")
        .or()
        .haveNameMatching(
            ".*\\.(Address(Pattern|Rules)|DomainName|FromDomain|SenderCheck|ReturnPath).*")
        .should()
        .callMethodWhere(
            DescribedPredicate.describe(
                "String folds the case",
                call ->
                    call.getTargetOwner().isEquivalentTo(String.class)
                        && folding.contains(call.getName())))
        .because("the Kelvin sign would become k; use AsciiCase");
  }
}
