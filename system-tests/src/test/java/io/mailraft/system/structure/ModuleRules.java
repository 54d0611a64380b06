package io.mailraft.system.structure;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.lang.ArchRule;
import java.lang.invoke.MethodHandles;
import java.net.http.HttpClient;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Rules for the imports of each module, as docs/internals/design.md lists them. */
final class ModuleRules {
  /** Packages that a module may import, separated by blanks. Two dots include the subpackages. */
  private record Imports(String module, String packages) {
    List<String> allowed(String root) {
      return Splitter.on(CharMatcher.whitespace())
          .omitEmptyStrings()
          .splitToStream(packages)
          .map(name -> root + "." + name)
          .toList();
    }
  }

  /** Library that only some modules may import. */
  private record LibraryOwner(String library, String because, List<String> modules) {}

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
          "http",
          "replication",
          "queue",
          "delivery",
          "security",
          "policy",
          "events",
          "ingress",
          "feedback",
          "admin",
          "node");

  private static final List<Imports> IMPORTS =
      List.of(
          new Imports("api", ""),
          new Imports("plugin", ""),
          new Imports("runtime", ""),
          new Imports("config", "runtime.."),
          new Imports("router", "runtime.. config.."),
          new Imports("mail", "plugin.. runtime.. config.."),
          new Imports("http", "api.. runtime.. config.. mail.."),
          new Imports("replication", "api.. runtime.. config.."),
          new Imports("queue", "api.. runtime.. config.. replication.."),
          new Imports("delivery", "runtime.. config.. mail.."),
          new Imports(
              "security",
              """
              api.. runtime.. config.. mail.. replication.raft.auth replication.raft.member
              replication.store queue queue.cluster queue.control queue.model queue.recovery
              queue.replica queue.shard.row delivery delivery.content delivery.dkim delivery.dns
              delivery.route delivery.tls
              """),
          new Imports(
              "policy",
              """
              api.. plugin.. runtime.. config.. router.. mail.. queue queue.control queue.model
              queue.operation queue.replica queue.shard.row queue.submit delivery delivery.engine
              delivery.reply security security.account security.acme security.auth security.domain
              security.secrets
              """),
          new Imports(
              "events",
              """
              api.. runtime.. config.. mail.. replication.store queue queue.cluster queue.control
              queue.model queue.query queue.replica queue.shard queue.shard.row delivery.dns
              delivery.tls security.account security.secrets
              """),
          new Imports(
              "ingress",
              """
              api.. plugin.. runtime.. config.. router.. mail.. http.. replication.store queue
              queue.automation queue.control queue.grants queue.model queue.operation queue.query
              queue.replica queue.shard queue.shard.row queue.submit security.account security.auth
              security.secrets policy policy.hook policy.srs policy.suppression events events.format
              events.webhook
              """),
          new Imports(
              "feedback",
              """
              api.. runtime.. config.. router.. mail.. http.. replication.store queue queue.control
              queue.grants queue.model queue.query queue.replica queue.shard queue.shard.row
              queue.submit delivery delivery.dkim delivery.dns delivery.reply security
              security.account security.auth security.domain security.secrets policy policy.hook
              policy.srs policy.suppression ingress ingress.http.submission ingress.http.v1
              ingress.smtp ingress.submission
              """),
          new Imports(
              "admin",
              """
              api.. runtime.. config.. router.. mail.. http.. replication.raft
              replication.raft.member replication.store queue queue.automation queue.cluster
              queue.control queue.grants queue.health queue.model queue.operation queue.query
              queue.recovery queue.replica queue.selection queue.shard queue.shard.row
              queue.statistics queue.submit queue.traffic delivery delivery.dkim delivery.dns
              delivery.engine delivery.reach delivery.reply delivery.route delivery.status
              delivery.trace security security.account security.acme security.auth security.domain
              security.join security.secrets policy policy.hook policy.rewriting policy.script
              policy.srs policy.suppression events events.format events.log events.webhook ingress
              ingress.http ingress.http.resend ingress.http.submission ingress.http.v1 ingress.smtp
              ingress.submission
              """),
          new Imports(
              "node",
              """
              api.. runtime.. config.. router.. mail.. replication.raft replication.raft.auth
              replication.raft.host replication.raft.member replication.store queue queue.automation
              queue.cluster queue.control queue.grants queue.health queue.model queue.operation
              queue.recovery queue.replica queue.shard queue.shard.claim queue.shard.row
              queue.submit delivery delivery.content delivery.dkim delivery.dns delivery.engine
              delivery.outcome delivery.reach delivery.reply delivery.route delivery.smtp
              delivery.tls security security.account security.acme security.auth security.domain
              security.join security.secrets policy policy.hook policy.hook.plugin policy.http
              policy.poison policy.srs policy.suppression events events.log events.webhook ingress
              ingress.submission feedback feedback.report feedback.unsubscribe admin admin.audit
              admin.diagnose admin.document admin.log admin.metrics admin.server admin.watchdog
              """),
          new Imports("demo", "api.."),
          new Imports("testkit", "demo.."),
          new Imports("ops", "api.. runtime.. config.. demo.."),
          new Imports("torture", "api.. demo.. testkit.."));

  private static final List<LibraryOwner> LIBRARY_OWNERS =
      List.of(
          new LibraryOwner(
              "org.apache.ratis..", "only the queue replicates", List.of("replication", "queue")),
          new LibraryOwner(
              "org.rocksdb..", "other code uses the interface Store", List.of("replication.store")),
          new LibraryOwner("org.subethamail..", "only listeners receive SMTP", List.of("ingress")),
          new LibraryOwner(
              "org.snakeyaml..", "YAML is parsed in one place, with limits", List.of("config")));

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
    "org.jose4j..",
    "org.mozilla..",
    "org.rocksdb..",
    "org.shredzone.."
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
            Stream.of("api", "config", "demo", "ops")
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
      String own = root + "." + imports.module() + "..";
      String[] allowed =
          Stream.concat(Stream.of(own), imports.allowed(root).stream()).toArray(String[]::new);
      rules.add(
          noClasses()
              .that()
              .resideInAPackage(own)
              .should()
              .dependOnClassesThat(
                  resideInAPackage(root + "..").and(resideOutsideOfPackages(allowed)))
              .because("ModuleRules lists the packages that each module needs")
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

  /** Returns the allowed imports that no class needs. */
  static List<String> unusedImports(String root, JavaClasses classes) {
    List<String> unused = new ArrayList<>();
    for (Imports imports : IMPORTS) {
      Set<JavaClass> used =
          classes.stream()
              .filter(resideInAPackage(root + "." + imports.module() + ".."))
              .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
              .map(Dependency::getTargetClass)
              .collect(Collectors.toSet());
      imports.allowed(root).stream()
          .filter(name -> used.stream().noneMatch(resideInAPackage(name)))
          .forEach(name -> unused.add(imports.module() + " -> " + name));
    }
    return unused;
  }

  /** Returns the top-level classes of the queue that other modules use, without the root. */
  static Set<String> usedQueueClasses(String root, JavaClasses classes) {
    Predicate<JavaClass> ofQueue =
        resideInAnyPackage(packages(root, List.of("replication", "queue")));
    return classes.stream()
        .filter(ofQueue.negate())
        .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
        .map(dependency -> dependency.getTargetClass().getBaseComponentType())
        .filter(ofQueue)
        .map(type -> type.getName().substring(root.length() + 1).split("\\$", 2)[0])
        .collect(Collectors.toSet());
  }

  /** Returns the rules that each shared mechanism has one entry. */
  static List<ArchRule> boundaries(String root) {
    return List.of(
        noClasses()
            .that()
            .resideOutsideOfPackages(root + ".node..", root + ".queue")
            .and()
            .haveNameNotMatching(".*(Module|NodeContext)")
            .should()
            .dependOnClassesThat()
            .haveFullyQualifiedName(root + ".queue.Queue")
            .because("only the wiring needs more than one interface of the queue"),
        noClasses()
            .that()
            .doNotHaveSimpleName("HeapShare")
            .should()
            .callMethod(Runtime.class, "maxMemory")
            .because("HeapShare has all shares of the heap"),
        noClasses()
            .that()
            .resideInAnyPackage(packages(root, SERVER))
            .and()
            .doNotHaveSimpleName("HttpClients")
            .should()
            .callMethod(HttpClient.class, "newBuilder")
            .orShould()
            .callMethod(HttpClient.class, "newHttpClient")
            .because("HttpClients applies node.authorities and the limits of certificates"));
  }

  private static String[] packages(String root, List<String> modules) {
    return modules.stream().map(module -> root + "." + module + "..").toArray(String[]::new);
  }

  /** Returns the rules for imports of libraries. */
  static List<ArchRule> libraries(String root) {
    return LIBRARY_OWNERS.stream()
        .<ArchRule>map(library ->
            noClasses()
                .that()
                .resideInAPackage(root + "..")
                .and()
                .resideOutsideOfPackages(packages(root, library.modules()))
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

  /** Returns the classes of a package that neither commands nor its own programs need. */
  static List<String> unneededByProduct(String root, String name, JavaClasses classes) {
    DescribedPredicate<JavaClass> isInside = resideInAPackage(root + "." + name + "..");
    Set<JavaClass> needed = new HashSet<>();
    Deque<JavaClass> open = new ArrayDeque<>();
    classes.stream()
        .filter(type ->
            isInside.test(type)
                ? type.tryGetMethod("main", String[].class).isPresent()
                : type.getPackageName().startsWith(root + ".ops"))
        .forEach(open::add);
    while (!open.isEmpty()) {
      JavaClass type = open.remove();
      if (needed.add(type)) {
        type.getDirectDependenciesFromSelf().stream()
            .map(Dependency::getTargetClass)
            .filter(isInside)
            .forEach(open::add);
      }
    }
    return classes.stream()
        .filter(isInside)
        .filter(type -> type.isTopLevelClass() && !type.getSimpleName().equals("package-info"))
        .filter(type -> !needed.contains(type))
        .map(JavaClass::getSimpleName)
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
        .resideInAnyPackage(packages(root, SERVER))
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

  /** Returns the rule for packages that must run in simulated time. */
  static ArchRule simulated(String packages) {
    List<String> forbidden =
        List.of(
            "io.netty.",
            "java.lang.System.",
            "java.time.Instant.now",
            "java.util.concurrent.Executor",
            "java.util.concurrent.Scheduled",
            "java.util.concurrent.ThreadLocalRandom");
    return noClasses()
        .that()
        .resideInAPackage(packages)
        .should()
        .accessTargetWhere(
            DescribedPredicate.describe(
                "a socket, thread or clock is used",
                access ->
                    forbidden.stream().anyMatch(access.getTarget().getFullName()::startsWith)))
        .because("a simulation could not replace it; use Timers and Connector");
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
