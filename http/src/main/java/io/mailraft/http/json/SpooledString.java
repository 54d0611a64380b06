package io.mailraft.http.json;

import java.util.Optional;

/**
 * A string that was moved from a JSON text to the spool file.
 *
 * @param offset offset in the spool file
 * @param bytes length in UTF-8
 * @param fault problem of the string, which is reported later because the path of its field is not
 *     known yet
 */
record SpooledString(long offset, long bytes, Optional<String> fault) {}
