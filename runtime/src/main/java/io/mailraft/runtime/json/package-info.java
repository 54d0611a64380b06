/** JSON of small documents, with limits for foreign input (I13). */
@NullMarked
package io.mailraft.runtime.json;

import org.jspecify.annotations.NullMarked;
