package io.mailraft.harness;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Foreign programs and rights that a test needs, in addition to those of its class. The test is
 * skipped if one of them is missing. A test of the tier {@link Tier#DEFAULT}, {@link Tier#STRESS}
 * or {@link Tier#CLUSTER} moves to {@link Tier#INTEROP}.
 */
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface Needs {
  /** Returns the programs and rights. */
  Prerequisite[] value();
}
