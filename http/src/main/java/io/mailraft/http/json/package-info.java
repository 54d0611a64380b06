/**
 * Streaming reader for JSON from clients, for documents of any size.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.http.json.JsonReader} reads a JSON document token by token with Jackson and
 * knows the path of each value, such as {@code attachments[0].content}. Jackson would hold every
 * string in memory. Therefore {@code SpooledStringReader} moves long strings to a file before the
 * parser reads the text. {@link io.mailraft.http.json.JsonStrings} is a string value, in memory or
 * in the file.
 *
 * <h2>Invariants</h2>
 *
 * Only valid UTF-8 is accepted (RFC 8259 8.1), without overlong forms, surrogates and NUL. An
 * object cannot have the same field twice. The memory of a document is limited: short strings,
 * structure, and long strings that the caller loads completely (I9).
 *
 * <h2>Threads</h2>
 *
 * A reader and its strings must be used by one thread at a time.
 *
 * <h2>Failure</h2>
 *
 * {@code InputException} reports invalid input with its path. Every other {@link
 * java.io.IOException} is an error of the node or of the connection.
 *
 * <h2>Security</h2>
 *
 * Depth, field names, numbers, strings and the total memory are limited. Field names are never
 * interned. Input that error messages quote is shortened and free of control characters.
 *
 * <h2>Known limits</h2>
 *
 * Fingerprints use numbers as they are written: {@code 1} and {@code 1.0} are different.
 */
@NullMarked
package io.mailraft.http.json;

import org.jspecify.annotations.NullMarked;
