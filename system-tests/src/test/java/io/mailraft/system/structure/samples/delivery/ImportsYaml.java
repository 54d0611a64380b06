package io.mailraft.system.structure.samples.delivery;

import org.snakeyaml.engine.v2.api.LoadSettings;

/** Sample of a forbidden import. */
record ImportsYaml(LoadSettings settings) {}
