/** The delivery log: files with a JSON line for each event, and the search in them. */
@NullMarked
package io.mailraft.feedback.log;

import org.jspecify.annotations.NullMarked;
