package io.mailraft.ingress.http.ses;

import com.google.common.hash.HashCode;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.QueryParams;
import com.linecorp.armeria.common.RequestHeaders;

/** Calls the parser of signatures for the list in {@code ForeignParsers}. */
public final class SignatureParsers {
  private SignatureParsers() {}

  public static Object authorization(String header) {
    RequestHeaders headers =
        RequestHeaders.of(
            HttpMethod.POST, "/", "authorization", header, "x-amz-date", "20260131T080000Z");
    return RequestSignature.parse(headers)
        .matches("secret", headers, "/", QueryParams.of(), HashCode.fromInt(0));
  }
}
