/** The delivery log: files with a JSON line for each event, and the search in them. */
@NullMarked
package io.mailraft.events.log;

import org.jspecify.annotations.NullMarked;
