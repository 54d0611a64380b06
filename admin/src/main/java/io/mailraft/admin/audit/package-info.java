/** Audit log: who changed the cluster, when and why. */
@NullMarked
package io.mailraft.admin.audit;

import org.jspecify.annotations.NullMarked;
