package io.mailraft.system.structure.samples.util;

/** Sample of a package with an unspecific name. */
record Unspecific(int number) {}
