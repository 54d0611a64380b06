package io.mailraft.harness;

import static org.junit.platform.commons.support.AnnotationSupport.findAnnotation;

import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;

/** What the annotations of a test or a test class declare. */
record Requirements(Tier tier, List<Prerequisite> prerequisites, boolean runsAlone) {

  static Requirements of(Optional<TestSource> source) {
    List<AnnotatedElement> innermostFirst = new ArrayList<>();
    Class<?> type = null;
    if (source.orElse(null) instanceof MethodSource method) {
      innermostFirst.add(method.getJavaMethod());
      type = method.getJavaClass();
    } else if (source.orElse(null) instanceof ClassSource testClass) {
      type = testClass.getJavaClass();
    }
    for (; type != null; type = type.getEnclosingClass()) {
      innermostFirst.add(type);
    }
    List<Prerequisite> prerequisites =
        find(innermostFirst, Needs.class).flatMap(needs -> Stream.of(needs.value())).toList();
    Tier tier =
        find(innermostFirst, InTier.class).map(InTier::value).findFirst().orElse(Tier.DEFAULT);
    if (!prerequisites.isEmpty()
        && List.of(Tier.DEFAULT, Tier.STRESS, Tier.CLUSTER).contains(tier)) {
      tier = Tier.INTEROP;
    }
    return new Requirements(
        tier, prerequisites, find(innermostFirst, RunsAlone.class).findAny().isPresent());
  }

  private static <A extends Annotation> Stream<A> find(
      List<AnnotatedElement> elements, Class<A> annotation) {
    return elements.stream().flatMap(element -> findAnnotation(element, annotation).stream());
  }
}
