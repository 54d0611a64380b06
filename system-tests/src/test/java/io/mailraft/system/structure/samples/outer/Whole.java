package io.mailraft.system.structure.samples.outer;

import io.mailraft.system.structure.samples.outer.inner.Part;

/** Sample that uses its subpackage. */
public record Whole(Part part) {}
