/** Content of parts, decoded from the encodings of a request as a stream. */
@NullMarked
package io.mailraft.ingress.compose.content;

import org.jspecify.annotations.NullMarked;
