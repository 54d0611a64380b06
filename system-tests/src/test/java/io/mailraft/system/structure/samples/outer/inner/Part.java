package io.mailraft.system.structure.samples.outer.inner;

import io.mailraft.system.structure.samples.outer.Whole;

/** Sample that uses its parent package. */
public record Part(Whole whole) {}
