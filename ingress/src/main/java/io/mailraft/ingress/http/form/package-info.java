/**
 * Reader of request bodies that are forms: URL-encoded, or {@code multipart/form-data}. The values
 * are in the spool file of the request, so the heap does not depend on their size (I9).
 */
@NullMarked
package io.mailraft.ingress.http.form;

import org.jspecify.annotations.NullMarked;
