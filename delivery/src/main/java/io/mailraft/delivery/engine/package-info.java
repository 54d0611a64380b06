/**
 * {@link io.mailraft.delivery.engine.DeliveryEngine}, which builds and runs the other parts of this
 * module.
 */
@NullMarked
package io.mailraft.delivery.engine;

import org.jspecify.annotations.NullMarked;
