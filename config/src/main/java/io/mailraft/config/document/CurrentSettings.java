package io.mailraft.config.document;

import java.util.Optional;

/** Source of the settings of the cluster document that this node applies. Thread-safe. */
@FunctionalInterface
public interface CurrentSettings {
  /** Returns the settings; empty until this node has read a cluster document. Does not block. */
  Optional<ClusterDocumentSettings> get();
}
